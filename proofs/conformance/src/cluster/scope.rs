//! The bounds of clusters: each is a field of a struct, and a parameter on the command line.

use std::fmt::Debug;

use bisim_models::common::{Kind, Parameter, Params, Preset};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::report::to_value;

/// The bounds of a cluster.
pub trait Scope: Copy + Debug + Serialize + DeserializeOwned + Send + Sync + 'static {
    /// The bounds, each with its range: the fields, by their names.
    const PARAMETERS: &'static [Parameter];

    /// Returns whether there is such a cluster.
    fn is_possible(&self) -> bool {
        true
    }

    /// The bounds in words.
    fn describe(&self) -> String {
        let params = self.params();
        let bounds = Self::PARAMETERS.iter();
        let bounds = bounds.map(|p| format!("{}={}", p.name, p.format(params.get(p.name))));
        bounds.collect::<Vec<_>>().join(" ")
    }

    /// The value of each bound.
    fn params(&self) -> Params {
        let fields = to_value(self);
        let value = |name: &str| match &fields[name] {
            Value::Bool(flag) => u32::from(*flag),
            number => serde_json::from_value(number.clone()).expect("a bound is a number"),
        };
        let params = Params::preset(Self::PARAMETERS, Preset::Quick);
        Self::PARAMETERS.iter().fold(params, |params, p| params.with(p.name, value(p.name)))
    }

    /// The bounds with these values; `None` if there is no such cluster.
    fn from_params(params: &Params) -> Option<Self> {
        let field = |p: &Parameter| match p.kind {
            Kind::Flag => (p.name.to_owned(), params.flag(p.name).into()),
            _ => (p.name.to_owned(), params.get(p.name).into()),
        };
        let fields = Value::Object(Self::PARAMETERS.iter().map(field).collect());
        serde_json::from_value(fields).ok().filter(Self::is_possible)
    }
}

/// The struct of some bounds. Each line is a field, and a [`Parameter`] of this kind with its text,
/// range and presets. Methods of [`Scope`] may follow.
#[macro_export]
macro_rules! scope {
    ($(#[$doc:meta])* $name:ident {
        $($field:ident: $kind:ident($text:literal, $($rest:expr),+),)+
    } $($methods:tt)*) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
        pub struct $name {
            $(#[doc = $text] pub $field: $crate::scope!(@ $kind),)+
        }

        impl $crate::cluster::Scope for $name {
            const PARAMETERS: &'static [$crate::spec::Parameter] = &[
                $($crate::spec::Parameter::$kind(stringify!($field), $text, $($rest),+),)+
            ];

            $($methods)*
        }
    };
    (@ flag) => { bool };
    (@ $number:ident) => { u32 };
}

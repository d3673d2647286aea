//! The bounds of clusters: each is a field of a struct, and a parameter on the command line.

use std::fmt::Debug;

use bisim_models::common::{Kind, Parameter, Params, Preset};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::report::to_value;

/// The bounds of a checked cluster, such as its numbers of nodes and crashes. The
/// [`scope!`](crate::scope) macro implements this trait.
pub trait Scope: Copy + Debug + Serialize + DeserializeOwned + Send + Sync + 'static {
    /// The name, range and presets of each bound. The names are those of the struct's fields.
    const PARAMETERS: &'static [Parameter];

    /// Returns whether this combination of bounds describes a valid cluster. Defaults to `true`.
    fn is_possible(&self) -> bool {
        true
    }

    /// Formats the bounds for a report, by default as `name=value` pairs.
    fn describe(&self) -> String {
        let params = self.params();
        let bounds = Self::PARAMETERS.iter();
        let bounds = bounds.map(|p| format!("{}={}", p.name, p.format(params.get(p.name))));
        bounds.collect::<Vec<_>>().join(" ")
    }

    /// Returns the value of each bound, by name.
    fn params(&self) -> Params {
        let fields = to_value(self);
        let value = |name: &str| match &fields[name] {
            Value::Bool(flag) => u32::from(*flag),
            number => serde_json::from_value(number.clone()).expect("a bound is a number"),
        };
        let params = Params::preset(Self::PARAMETERS, Preset::Quick);
        Self::PARAMETERS.iter().fold(params, |params, p| params.with(p.name, value(p.name)))
    }

    /// Builds the bounds from `params`. Returns `None` if they describe no valid cluster.
    fn from_params(params: &Params) -> Option<Self> {
        let field = |p: &Parameter| match p.kind {
            Kind::Flag => (p.name.to_owned(), params.flag(p.name).into()),
            _ => (p.name.to_owned(), params.get(p.name).into()),
        };
        let fields = Value::Object(Self::PARAMETERS.iter().map(field).collect());
        serde_json::from_value(fields).ok().filter(Self::is_possible)
    }
}

/// Defines a struct that holds the bounds of a cluster, and implements [`Scope`] for it.
///
/// Each line, such as `clients: count("clients", (1, 4), [1; 3]),`, declares a field and calls that
/// constructor of [`Parameter`]. Methods of [`Scope`] may follow the closing brace.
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

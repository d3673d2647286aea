//! Reads the operations and scenarios of a trace file back into their types.

use serde::de::value::{MapAccessDeserializer, MapDeserializer, SeqDeserializer};
use serde::de::{DeserializeOwned, Deserializer, IntoDeserializer, Visitor};
use serde_json::{Error, Map, Result, Value};

/// The inverse of [`to_value`](crate::report::to_value). Unlike `serde_json`, it also reads
/// compound keys and 128-bit integers from strings.
pub(crate) fn from_value<T: DeserializeOwned>(value: &Value) -> Result<T> {
    T::deserialize(value).or_else(|why| T::deserialize(Stored::new(value.clone())).or(Err(why)))
}

struct Stored {
    value: Value,
    /// The original text, if this is a map key. `value` is then that text, parsed if it is JSON.
    key: Option<String>,
}

impl Stored {
    fn new(value: Value) -> Self {
        Self { value, key: None }
    }

    fn entries<'de>(
        fields: Map<String, Value>,
    ) -> MapDeserializer<'de, impl Iterator<Item = (Self, Self)>, Error> {
        MapDeserializer::new(fields.into_iter().map(|(key, field)| {
            let value = key.parse().unwrap_or_else(|_| key.as_str().into());
            (Self { value, key: Some(key) }, Self::new(field))
        }))
    }

    fn text(self) -> Value {
        self.key.map_or(self.value, Value::String)
    }
}

impl IntoDeserializer<'_, Error> for Stored {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

macro_rules! texts {
    ($($method:ident)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
            self.text().$method(visitor)
        }
    )*};
}

macro_rules! wide_integers {
    ($($method:ident $visit:ident)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
            match self.text() {
                Value::String(digits) => visitor.$visit(serde_json::from_str(&digits)?),
                number => number.$method(visitor),
            }
        }
    )*};
}

impl<'de> Deserializer<'de> for Stored {
    type Error = Error;

    texts! { deserialize_char deserialize_str deserialize_string deserialize_identifier }
    wide_integers! { deserialize_i128 visit_i128 deserialize_u128 visit_u128 }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match self.value {
            Value::Array(items) => {
                SeqDeserializer::new(items.into_iter().map(Self::new)).deserialize_any(visitor)
            }
            Value::Object(fields) => Self::entries(fields).deserialize_any(visitor),
            scalar => scalar.deserialize_any(visitor),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match self.value {
            Value::Null => visitor.visit_none(),
            value => visitor.visit_some(Self::new(value)),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value> {
        match self.value {
            Value::Object(tag) => {
                visitor.visit_enum(MapAccessDeserializer::new(Self::entries(tag)))
            }
            _ => self.text().deserialize_enum(name, variants, visitor),
        }
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 bytes byte_buf unit unit_struct seq tuple
        tuple_struct map struct ignored_any
    }
}

//! States and actions as JSON, including those that `serde_json` refuses.

use std::fmt::Display;
use std::panic::{AssertUnwindSafe, catch_unwind};

use serde::ser::{self, Serialize, Serializer};
use serde_json::value::Serializer as Strict;
use serde_json::{Error, Map, Result, Value};

/// The start of the string that replaces a value whose `Serialize` fails.
pub(super) const UNSERIALIZABLE: &str = "<cannot be serialized";

/// Serializes a state or an action to JSON.
///
/// The result is that of [`serde_json::to_value`], except that this function never fails:
///
/// - A key that is an `Option`, a tuple, a struct or another compound value becomes its own JSON
///   text, as in `{"[1,2]": true}`.
/// - An integer that needs more than 64 bits becomes a string of its digits.
/// - A part whose `Serialize` returns an error becomes the string `<cannot be serialized: why>`.
///   If it panics, such a string replaces the whole value.
pub fn to_value(value: &(impl Serialize + ?Sized)) -> Value {
    unless_it_panics(&|| convert(value))
}

fn unless_it_panics(convert: &dyn Fn() -> Value) -> Value {
    catch_unwind(AssertUnwindSafe(convert)).unwrap_or_else(|_| failed("`serialize` panics"))
}

fn convert(value: &(impl Serialize + ?Sized)) -> Value {
    value.serialize(Lenient { is_key: false }).unwrap_or_else(failed)
}

fn failed(why: impl Display) -> Value {
    format!("{UNSERIALIZABLE}: {why}>").into()
}

/// The serializer of [`to_value`]. It replaces that of `serde_json` instead of running after it, so
/// that the `Serialize` of each model is compiled once.
struct Lenient {
    is_key: bool,
}

/// A list or an object that is being serialized.
#[derive(Default)]
struct Compound {
    /// The name of the variant that holds it, if any.
    variant: Option<&'static str>,
    items: Vec<Value>,
    fields: Map<String, Value>,
    /// The key of a map whose value comes next.
    key: String,
}

impl Compound {
    fn into_list(self) -> Value {
        tagged(self.variant, self.items.into())
    }

    fn into_object(self) -> Value {
        // A `RawValue`, or a number of arbitrary precision, is a struct that holds its JSON text.
        let raw = self.fields.iter().next().filter(|it| it.0.starts_with("$serde_json::private::"));
        let raw = raw.and_then(|(_, text)| text.as_str()?.parse().ok());
        raw.unwrap_or_else(|| tagged(self.variant, self.fields.into()))
    }
}

fn tagged(variant: Option<&str>, value: Value) -> Value {
    let Some(name) = variant else { return value };
    Map::from_iter([(name.to_owned(), value)]).into()
}

macro_rules! scalars {
    ($($method:ident($scalar:ty))*) => {$(
        fn $method(self, scalar: $scalar) -> Result<Value> {
            Strict.$method(scalar).or_else(|_| Ok(format!("{scalar:?}").into()))
        }
    )*};
}

macro_rules! compounds {
    ($($kind:ident $method:ident($($name:tt: $argument:ty),*) $variant:expr;)*) => {$(
        type $kind = Compound;

        fn $method(self, $($name: $argument),*) -> Result<Compound> {
            Ok(Compound { variant: $variant, ..Compound::default() })
        }
    )*};
}

impl Serializer for Lenient {
    type Ok = Value;
    type Error = Error;

    scalars! {
        serialize_bool(bool) serialize_char(char) serialize_str(&str) serialize_bytes(&[u8])
        serialize_i8(i8) serialize_i16(i16) serialize_i32(i32) serialize_i64(i64)
        serialize_u8(u8) serialize_u16(u16) serialize_u32(u32) serialize_u64(u64)
        serialize_i128(i128) serialize_u128(u128) serialize_f32(f32) serialize_f64(f64)
        serialize_unit_struct(&'static str)
    }

    compounds! {
        SerializeSeq serialize_seq(_: Option<usize>) None;
        SerializeTuple serialize_tuple(_: usize) None;
        SerializeTupleStruct serialize_tuple_struct(_: &str, _: usize) None;
        SerializeTupleVariant
            serialize_tuple_variant(_: &str, _: u32, name: &'static str, _: usize) Some(name);
        SerializeMap serialize_map(_: Option<usize>) None;
        SerializeStruct serialize_struct(_: &str, _: usize) None;
        SerializeStructVariant
            serialize_struct_variant(_: &str, _: u32, name: &'static str, _: usize) Some(name);
    }

    fn serialize_unit(self) -> Result<Value> {
        Ok(Value::Null)
    }

    fn serialize_none(self) -> Result<Value> {
        Ok(Value::Null)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<Value> {
        // The quotes of a key's JSON text tell `Some("null")` from `None`.
        if self.is_key { Ok(convert(value).to_string().into()) } else { value.serialize(self) }
    }

    fn serialize_unit_variant(self, _: &str, _: u32, name: &str) -> Result<Value> {
        Ok(name.into())
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &str, value: &T) -> Result<Value> {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &str,
        _: u32,
        name: &str,
        value: &T,
    ) -> Result<Value> {
        Ok(tagged(Some(name), convert(value)))
    }
}

macro_rules! parts {
    ($($kind:ident $method:ident($($name:ident)?) $parts:ident.$add:ident $end:ident;)*) => {$(
        impl ser::$kind for Compound {
            type Ok = Value;
            type Error = Error;

            fn $method<T: Serialize + ?Sized>(&mut self, $($name: &str,)? part: &T) -> Result<()> {
                self.$parts.$add($($name.to_owned(),)? convert(part));
                Ok(())
            }

            fn end(self) -> Result<Value> {
                Ok(self.$end())
            }
        }
    )*};
}

parts! {
    SerializeSeq serialize_element() items.push into_list;
    SerializeTuple serialize_element() items.push into_list;
    SerializeTupleStruct serialize_field() items.push into_list;
    SerializeTupleVariant serialize_field() items.push into_list;
    SerializeStruct serialize_field(name) fields.insert into_object;
    SerializeStructVariant serialize_field(name) fields.insert into_object;
}

impl ser::SerializeMap for Compound {
    type Ok = Value;
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<()> {
        if let Ok(Value::String(text)) = key.serialize(Lenient { is_key: true }) {
            self.key = text;
            return Ok(());
        }
        let entry = Strict.collect_map([(key, ())]).ok();
        let strict = entry.and_then(|entry| entry.as_object()?.keys().next().cloned());
        self.key = strict.unwrap_or_else(|| convert(key).to_string());
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<()> {
        self.fields.insert(std::mem::take(&mut self.key), convert(value));
        Ok(())
    }

    fn end(self) -> Result<Value> {
        Ok(self.fields.into())
    }
}

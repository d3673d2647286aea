//! Serializes only the parts of a state that a line names. Serializing the whole state for each
//! line could take time quadratic in the length of the log.

use std::fmt::Error;

use serde::ser::{Impossible, Serialize, SerializeSeq, SerializeStruct, Serializer};
use serde_json::{Map, Value};

use crate::report::to_value;

/// Returns `value` as JSON, with null for the struct fields and sequence items that `logged` does
/// not name. Other values, such as maps and enums, are serialized whole.
pub(super) fn project<T: Serialize + ?Sized>(value: &T, logged: &Value) -> Value {
    value.serialize(Projection { logged, parts: () }).unwrap_or_else(|Error| to_value(value))
}

/// A serializer for structs and sequences. It fails on other values, which `project` then
/// serializes whole.
struct Projection<'l, P> {
    logged: &'l Value,
    parts: P,
}

type Declined = Impossible<Value, Error>;

macro_rules! decline {
    ($result:ty: $($name:ident $(<$value:ident>)? ($($argument:ty),*))*) => {$(
        fn $name $(<$value: Serialize + ?Sized>)? (
            self, $(_: $argument),*
        ) -> Result<$result, Error> {
            Err(Error)
        }
    )*};
}

impl<'l> Serializer for Projection<'l, ()> {
    type Ok = Value;
    type Error = Error;
    type SerializeSeq = Projection<'l, (Vec<Value>, Vec<(usize, &'l Value)>)>;
    type SerializeStruct = Projection<'l, Map<String, Value>>;
    type SerializeTuple = Declined;
    type SerializeTupleStruct = Declined;
    type SerializeTupleVariant = Declined;
    type SerializeMap = Declined;
    type SerializeStructVariant = Declined;

    fn serialize_seq(self, _: Option<usize>) -> Result<Self::SerializeSeq, Error> {
        let mut named: Vec<(usize, &Value)> = match self.logged {
            Value::Array(items) => items.iter().enumerate().collect(),
            Value::Object(items) => {
                items.iter().filter_map(|(key, item)| Some((key.parse().ok()?, item))).collect()
            }
            _ => return Err(Error),
        };
        named.sort_by_key(|(index, _)| *index);
        Ok(Projection { logged: self.logged, parts: (Vec::new(), named) })
    }

    fn serialize_struct(self, _: &str, _: usize) -> Result<Self::SerializeStruct, Error> {
        Ok(Projection { logged: self.logged, parts: Map::new() })
    }

    decline! { Value:
        serialize_bool(bool) serialize_char(char) serialize_str(&str) serialize_bytes(&[u8])
        serialize_i8(i8) serialize_i16(i16) serialize_i32(i32) serialize_i64(i64)
        serialize_u8(u8) serialize_u16(u16) serialize_u32(u32) serialize_u64(u64)
        serialize_f32(f32) serialize_f64(f64) serialize_none() serialize_some<T>(&T)
        serialize_unit() serialize_unit_struct(&str) serialize_unit_variant(&str, u32, &str)
        serialize_newtype_struct<T>(&str, &T) serialize_newtype_variant<T>(&str, u32, &str, &T)
    }

    decline! { Declined:
        serialize_tuple(usize) serialize_tuple_struct(&str, usize) serialize_map(Option<usize>)
        serialize_tuple_variant(&str, u32, &str, usize)
        serialize_struct_variant(&str, u32, &str, usize)
    }
}

/// `parts` holds the items serialized so far, and the logged items sorted by index.
impl SerializeSeq for Projection<'_, (Vec<Value>, Vec<(usize, &Value)>)> {
    type Ok = Value;
    type Error = Error;

    fn serialize_element<T: Serialize + ?Sized>(&mut self, item: &T) -> Result<(), Error> {
        let (items, named) = &mut self.parts;
        let found = named.binary_search_by_key(&items.len(), |(index, _)| *index);
        items.push(found.map_or(Value::Null, |at| project(item, named[at].1)));
        Ok(())
    }

    fn end(self) -> Result<Value, Error> {
        Ok(self.parts.0.into())
    }
}

impl SerializeStruct for Projection<'_, Map<String, Value>> {
    type Ok = Value;
    type Error = Error;

    fn serialize_field<T: Serialize + ?Sized>(
        &mut self,
        name: &'static str,
        field: &T,
    ) -> Result<(), Error> {
        let field = self.logged.get(name).map_or(Value::Null, |logged| project(field, logged));
        self.parts.insert(name.to_owned(), field);
        Ok(())
    }

    fn end(self) -> Result<Value, Error> {
        Ok(self.parts.into())
    }
}

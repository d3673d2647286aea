//! The serde serializer, which turns values into tokens.

use serde::ser::{self, Error as _, Serialize, Serializer};

use super::{Error, Token};

pub(super) struct Writer {
    pub(super) bytes: Vec<u8>,
    /// True if a field that `skip_serializing_if` omits is written with `End` as its value. Such
    /// bytes only show which fields a type has, and cannot be decoded.
    pub(super) lists_skipped_fields: bool,
}

type Written = Result<(), Error>;

impl Writer {
    /// Appends a value, and returns all bytes.
    pub(super) fn finish(mut self, value: &impl Serialize) -> Result<Vec<u8>, Error> {
        value.serialize(&mut self)?;
        self.bytes.shrink_to_fit();
        Ok(self.bytes)
    }

    fn put(&mut self, tokens: &[Token<'_>]) -> Result<&mut Self, Error> {
        for token in tokens {
            let bytes = std::mem::take(&mut self.bytes);
            self.bytes = postcard::serialize_with_flavor(token, bytes).map_err(Error::custom)?;
        }
        Ok(self)
    }
}

macro_rules! scalars {
    ($($method:ident($($name:tt: $type:ty),*) => $token:expr;)*) => {$(
        fn $method(self, $($name: $type),*) -> Written {
            self.put(&[$token]).map(drop)
        }
    )*};
}

macro_rules! openers {
    ($($part:ident, $method:ident($($name:tt: $type:ty),*) => $tokens:expr;)*) => {$(
        type $part = Self;

        fn $method(self, $($name: $type),*) -> Result<Self, Error> {
            self.put(&$tokens)
        }
    )*};
}

impl Serializer for &mut Writer {
    type Ok = ();
    type Error = Error;

    scalars! {
        serialize_bool(value: bool) => Token::Bool(value);
        serialize_u8(value: u8) => Token::U8(value);
        serialize_u16(value: u16) => Token::U64(value.into());
        serialize_u32(value: u32) => Token::U64(value.into());
        serialize_u64(value: u64) => Token::U64(value);
        serialize_u128(value: u128) => Token::U128(value);
        serialize_i8(value: i8) => Token::I64(value.into());
        serialize_i16(value: i16) => Token::I64(value.into());
        serialize_i32(value: i32) => Token::I64(value.into());
        serialize_i64(value: i64) => Token::I64(value);
        serialize_i128(value: i128) => Token::I128(value);
        serialize_f32(value: f32) => Token::F32(value);
        serialize_f64(value: f64) => Token::F64(value);
        serialize_char(value: char) => Token::Char(value);
        serialize_str(value: &str) => Token::Str(value);
        serialize_bytes(value: &[u8]) => Token::Bytes(value);
        serialize_none() => Token::None;
        serialize_unit() => Token::Unit;
        serialize_unit_struct(_: &str) => Token::Unit;
        serialize_unit_variant(_: &str, _: u32, name: &str) => Token::Str(name);
    }

    openers! {
        SerializeSeq, serialize_seq(_: Option<usize>) => [Token::Seq];
        SerializeTuple, serialize_tuple(_: usize) => [Token::Seq];
        SerializeTupleStruct, serialize_tuple_struct(_: &str, _: usize) => [Token::Seq];
        SerializeMap, serialize_map(_: Option<usize>) => [Token::Map];
        SerializeStruct, serialize_struct(_: &str, _: usize) => [Token::Map];
        SerializeTupleVariant, serialize_tuple_variant(_: &str, _: u32, name: &str, _: usize)
            => [Token::Map, Token::Str(name), Token::Seq];
        SerializeStructVariant, serialize_struct_variant(_: &str, _: u32, name: &str, _: usize)
            => [Token::Map, Token::Str(name), Token::Map];
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Written {
        value.serialize(self.put(&[Token::Some])?)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &str, value: &T) -> Written {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T>(self, _: &str, _: u32, name: &str, value: &T) -> Written
    where
        T: Serialize + ?Sized,
    {
        value.serialize(self.put(&[Token::Map, Token::Str(name)])?)?;
        self.put(&[Token::End]).map(drop)
    }
}

macro_rules! compounds {
    ($($part:ident: $($method:ident($($key:ident)?)),* => $ends:literal;)*) => {$(
        impl ser::$part for &mut Writer {
            type Ok = ();
            type Error = Error;

            $(fn $method<T: Serialize + ?Sized>(&mut self, $($key: &str,)? value: &T) -> Written {
                value.serialize(self.put(&[$(Token::Str($key))?])?)
            })*

            $($(fn skip_field(&mut self, $key: &str) -> Written {
                if self.lists_skipped_fields {
                    self.put(&[Token::Str($key), Token::End])?;
                }
                Ok(())
            })?)*

            fn end(self) -> Written {
                self.put(&[Token::End; $ends]).map(drop)
            }
        }
    )*};
}

// The number on each line is the count of `End` tokens that close this kind of value.
compounds! {
    SerializeSeq: serialize_element() => 1;
    SerializeTuple: serialize_element() => 1;
    SerializeTupleStruct: serialize_field() => 1;
    SerializeMap: serialize_key(), serialize_value() => 1;
    SerializeStruct: serialize_field(key) => 1;
    SerializeTupleVariant: serialize_field() => 2;
    SerializeStructVariant: serialize_field(key) => 2;
}

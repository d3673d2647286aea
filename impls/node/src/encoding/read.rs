//! The serde deserializer, which turns tokens into values.

use std::cell::Cell;
use std::fmt;
use std::ops::RangeInclusive;

use serde::de::value::{MapAccessDeserializer, StrDeserializer};
use serde::de::{DeserializeSeed, Deserializer, Error as _, MapAccess, SeqAccess, Visitor};

use super::{MAX_DEPTH, Token};

type Result<T> = std::result::Result<T, Error>;

const DAMAGED: &str = "the encoded value is truncated or damaged";

thread_local! {
    /// The number of [`Error`]s that this thread has created. It is thread-local because serde
    /// creates errors without access to the `Reader`.
    static ERRORS: Cell<u64> = const { Cell::new(0) };
}

/// Returns the result of `run`, and the number of decoding errors that it has created. These
/// include the errors that an untagged enum discards when it tries its next variant.
pub(super) fn count_errors<T>(run: impl FnOnce() -> T) -> (T, u64) {
    let before = ERRORS.get();
    (run(), ERRORS.get() - before)
}

/// Returns an address near the top of this thread's stack.
pub(super) fn stack_address() -> usize {
    let local = 0_u8;
    (&raw const local).addr()
}

#[derive(Debug)]
pub(super) struct Error(Box<str>);

impl serde::de::Error for Error {
    fn custom<T: fmt::Display>(message: T) -> Self {
        ERRORS.set(ERRORS.get() + 1);
        Self(message.to_string().into())
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Error {}

pub(super) struct Reader<'de> {
    pub(super) rest: &'de [u8],
    /// The number of further nesting levels that are allowed.
    depth: usize,
    /// The allowed range of stack addresses. `nested` fails if the stack has grown beyond it.
    pub(super) stack: RangeInclusive<usize>,
    /// True once the type has called `deserialize_any` or `deserialize_ignored_any`, and so may
    /// have dropped data. serde calls the former to buffer a value, such as an untagged enum or a
    /// flattened struct, and may then drop fields of the buffered copy.
    pub(super) may_have_ignored: bool,
}

impl<'de> Reader<'de> {
    pub(super) fn new(bytes: &'de [u8], depth: usize) -> Self {
        Self { rest: bytes, depth, stack: 0..=usize::MAX, may_have_ignored: false }
    }

    pub(super) fn peek(&self) -> Result<Token<'de>> {
        postcard::from_bytes(self.rest).map_err(|_| Error::custom(DAMAGED))
    }

    pub(super) fn take(&mut self) -> Result<Token<'de>> {
        let (token, rest) =
            postcard::take_from_bytes(self.rest).map_err(|_| Error::custom(DAMAGED))?;
        self.rest = rest;
        Ok(token)
    }

    /// Consumes the next token if it is `End`, and returns whether it was.
    pub(super) fn take_end(&mut self) -> bool {
        self.rest.strip_prefix(&[Token::END]).map(|rest| self.rest = rest).is_some()
    }

    fn nested<T>(&mut self, read: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        if !self.stack.contains(&stack_address()) {
            return Err(Error::custom("the value is nested too deeply for a member's stack"));
        }
        let too_deep =
            || Error::custom(format!("the value is nested more than {MAX_DEPTH} levels deep"));
        self.depth = self.depth.checked_sub(1).ok_or_else(too_deep)?;
        read(self).inspect(|_| self.depth += 1)
    }

    fn compound<T>(&mut self, read: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        match (self.nested(read)?, self.take()?) {
            (value, Token::End) => Ok(value),
            _ => Err(Error::custom("a sequence or map has more elements than expected")),
        }
    }

    fn visit<V: Visitor<'de>>(&mut self, visitor: V) -> Result<V::Value> {
        match self.take()? {
            Token::Unit => visitor.visit_unit(),
            Token::None => visitor.visit_none(),
            Token::Some => self.nested(|reader| visitor.visit_some(reader)),
            Token::Bool(value) => visitor.visit_bool(value),
            Token::U8(value) => visitor.visit_u8(value),
            Token::U64(value) => visitor.visit_u64(value),
            Token::I64(value) => visitor.visit_i64(value),
            Token::U128(value) => visitor.visit_u128(value),
            Token::I128(value) => visitor.visit_i128(value),
            Token::F32(value) => visitor.visit_f32(value),
            Token::F64(value) => visitor.visit_f64(value),
            Token::Char(value) => visitor.visit_char(value),
            Token::Str(value) => visitor.visit_borrowed_str(value),
            Token::Bytes(value) => visitor.visit_borrowed_bytes(value),
            Token::Seq => self.compound(|reader| visitor.visit_seq(reader)),
            Token::Map => self.compound(|reader| visitor.visit_map(reader)),
            Token::End => Err(Error::custom("a value is missing")),
        }
    }
}

/// Defines methods that give the next value to the visitor, which rejects a wrong shape.
macro_rules! typed {
    ($($method:ident($($hint:ty),*))*) => {$(
        fn $method<V: Visitor<'de>>(self, $(_: $hint,)* visitor: V) -> Result<V::Value> {
            self.visit(visitor)
        }
    )*};
}

impl<'de> Deserializer<'de> for &mut Reader<'de> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.may_have_ignored = true;
        self.visit(visitor)
    }

    /// Reads a plain value, which has no `Some` token, as `Some`. A later version of a type can
    /// thus make a field optional. A unit is read as `None`.
    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match self.peek()? {
            Token::Unit | Token::None | Token::Some => self.visit(visitor),
            _ => self.nested(|reader| visitor.visit_some(reader)),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V>(self, name: &str, _: &[&str], visitor: V) -> Result<V::Value>
    where
        V: Visitor<'de>,
    {
        match self.take()? {
            Token::Str(variant) => visitor.visit_enum(StrDeserializer::new(variant)),
            Token::Map => self.compound(|map| visitor.visit_enum(MapAccessDeserializer::new(map))),
            _ => Err(Error::custom(format!("expected a variant of {name}"))),
        }
    }

    serde::forward_to_deserialize_any! { ignored_any }

    typed! {
        deserialize_bool() deserialize_char() deserialize_f32() deserialize_f64()
        deserialize_u8() deserialize_u16() deserialize_u32() deserialize_u64() deserialize_u128()
        deserialize_i8() deserialize_i16() deserialize_i32() deserialize_i64() deserialize_i128()
        deserialize_str() deserialize_string() deserialize_bytes() deserialize_byte_buf()
        deserialize_unit() deserialize_unit_struct(&str) deserialize_identifier()
        deserialize_seq() deserialize_tuple(usize) deserialize_tuple_struct(&str, usize)
        deserialize_map() deserialize_struct(&str, &[&str])
    }
}

impl<'de> SeqAccess<'de> for Reader<'de> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        match self.peek()? {
            Token::End => Ok(None),
            _ => seed.deserialize(self).map(Some),
        }
    }
}

impl<'de> MapAccess<'de> for Reader<'de> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        self.next_element_seed(seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value> {
        seed.deserialize(self)
    }
}

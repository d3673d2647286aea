//! The conversion from the values of `serde_json`.

use crate::reading::number::number;
use crate::value::Value;

impl From<serde_json::Value> for Value {
    fn from(json: serde_json::Value) -> Self {
        match json {
            serde_json::Value::Null => Self::Nil,
            serde_json::Value::Bool(flag) => Self::Bool(flag),
            serde_json::Value::Number(digits) => {
                number(&digits.to_string()).unwrap_or_default().plain()
            }
            serde_json::Value::String(text) => (&*text).into(),
            serde_json::Value::Array(list) => {
                list.into_iter().map(Self::from).collect::<Vec<_>>().into()
            }
            serde_json::Value::Object(map) => {
                let pair = |(key, value): (String, serde_json::Value)| {
                    Self::from(vec![(&*key).into(), value.into()])
                };
                let mut pairs: Vec<_> = map.into_iter().map(pair).collect();
                pairs.sort_unstable();
                pairs.into()
            }
        }
    }
}

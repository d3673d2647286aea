//! Tests that the user's values survive encoding, and that unknown fields are detected.

use std::collections::{BTreeMap, HashMap};
use std::fmt::Debug;
use std::net::IpAddr;

use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::json;

use super::*;
use crate::encoding::{Loss, MAX_DEPTH, Unknown, decode, decode_checked, encode, unknown_field};

fn convert<T: DeserializeOwned>(value: &impl Serialize) -> Option<T> {
    decode(&encode(&[], value).unwrap(), MAX_DEPTH).ok()
}

/// Asserts that `value` survives a round trip. Compares the `Debug` output, which distinguishes -0
/// from 0 and makes NaN equal to itself.
#[track_caller]
fn survives<T: Serialize + DeserializeOwned + Debug>(value: T) {
    assert_eq!(format!("{:?}", convert::<T>(&value)), format!("{:?}", Some(value)));
}

#[derive(Debug, Serialize, Deserialize)]
enum Plain {
    A,
    B(()),
    C(u8, i8),
    D { x: Option<Option<bool>> },
}

const PLAIN: [Plain; 4] = [Plain::A, Plain::B(()), Plain::C(200, -1), Plain::D { x: Some(None) }];

#[derive(Debug, Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged {
    Address(IpAddr),
    Plain(Plain),
    Nothing,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "kind")]
enum Internal {
    Empty,
    Full { keys: BTreeMap<(u8, i64), f32> },
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "kind", content = "content")]
enum Adjacent {
    Empty,
    Full(char, Bytes),
}

#[derive(Debug, Serialize, Deserialize)]
struct Flat {
    #[serde(skip_serializing_if = "Option::is_none")]
    note: Option<String>,
    #[serde(flatten)]
    inner: Internal,
}

#[test]
fn every_shape_of_serde_survives() {
    survives([f64::NAN, -0.0, f64::INFINITY, 0.1 + 0.2]);
    survives((u128::MAX, i128::MIN, Some(()), HashMap::from([((1, 'é'), "x".repeat(70_000))])));
    survives(PLAIN);
    survives(PLAIN.map(Untagged::Plain));
    survives([Untagged::Address([127, 0, 0, 1].into()), Untagged::Nothing]);
    survives([Adjacent::Empty, Adjacent::Full('x', "\0".into())]);
    survives(Flat { note: None, inner: Internal::Full { keys: [((1, -1), 0.5)].into() } });
    survives(Flat { note: Some(String::new()), inner: Internal::Empty });
    survives(json!({"a": [null, 1, -1, 1.5, {}], "b": []}));
}

#[test]
fn the_stored_form_never_changes() {
    let value = (PLAIN, true, 300_u16, 1_u128, -1_i128, 1_f32, 1_f64, 'c', Bytes::from("b"));
    let stored = b"\x0e\x0e\x0c\x01A\x0f\x0c\x01B\0\x10\x0f\x0c\x01C\x0e\x04\xc8\x06\x01\x10\x10\
        \x0f\x0c\x01D\x0f\x0c\x01x\x02\x01\x10\x10\x10\x03\x01\x05\xac\x02\x07\x01\x08\x01\
        \x09\0\0\x80\x3f\x0a\0\0\0\0\0\0\xf0\x3f\x0b\x01c\x0d\x01b\x10";
    assert_eq!(encode(&[], &value).unwrap(), stored);
    for length in 0..=stored.len() {
        let decoded = decode::<IgnoredAny>(&stored[..length], MAX_DEPTH);
        assert_eq!(decoded.is_ok(), length == stored.len());
    }
}

#[test]
fn decoding_widens_a_value_but_never_truncates_it() {
    assert_eq!(convert(&7_u8), Some(Some(7_i64)));
    assert_eq!(convert::<u8>(&300), None);
    assert_eq!(convert::<(u8, u8)>(&(1, 2, 3)), None);
}

#[test]
fn deep_nesting_is_refused() {
    let nested = |depth| [vec![0x0e; depth], vec![0x10; depth]].concat();
    assert!(decode::<IgnoredAny>(&nested(MAX_DEPTH), MAX_DEPTH).is_ok());
    assert!(decode::<IgnoredAny>(&nested(500_000), MAX_DEPTH).is_err());
}

/// Returns the field of a JSON value that the type `T` would ignore.
pub(super) fn ignored<T: Serialize + DeserializeOwned>(value: serde_json::Value) -> Option<String> {
    let bytes = encode(&[], &value).unwrap();
    let (value, may_have_ignored) = decode_checked::<T>(&bytes, MAX_DEPTH).unwrap();
    let field = unknown_field(&bytes, &value, Loss::AnyField);
    assert!(may_have_ignored || field.is_none());
    field.map(|field| match field {
        Unknown::Shown(name) => name.to_owned(),
        Unknown::Suspected(name) => format!("perhaps {name}"),
    })
}

#[test]
fn an_ignored_field_is_found_in_every_shape() {
    let new = Some("new".to_owned());
    assert_eq!(ignored::<Plain>(json!({"D": {"x": true, "new": 1}})), new);
    assert_eq!(ignored::<Untagged>(json!({"D": {"x": true, "new": {"x": 1}}})), new);
    assert_eq!(ignored::<Internal>(json!({"kind": "Empty", "new": null})), new);
    assert_eq!(ignored::<Adjacent>(json!({"kind": "Empty", "new": []})), new);
    assert_eq!(ignored::<Flat>(json!({"note": "", "kind": "Empty", "new": 0})), new);
    let list = json!([{"kind": "Full", "keys": {}}, {"kind": "Empty", "keys": {}}]);
    assert_eq!(ignored::<Vec<Internal>>(list), Some("keys".into()));
}

#[test]
fn a_field_that_the_type_reads_is_not_reported_as_unknown() {
    #[derive(Serialize, Deserialize)]
    struct Renamed {
        #[serde(alias = "old")]
        present: Flat,
        #[serde(default)]
        added: u8,
    }

    let old = json!({"old": {"note": null, "kind": "Empty"}});
    assert_eq!(ignored::<Renamed>(old), None);
    let keys = serde_json::Map::from_iter((0..99).map(|key| (key.to_string(), json!(key))));
    assert_eq!(ignored::<HashMap<String, u8>>(keys.into()), None);
}

#[test]
fn aliases_hide_no_unknown_field_and_a_skipped_json_value_is_not_reported() {
    #[derive(Serialize, Deserialize)]
    struct Item {
        #[serde(alias = "title")]
        name: String,
        #[serde(default, skip_serializing_if = "serde_json::Value::is_null")]
        data: serde_json::Value,
    }

    assert_eq!(ignored::<Item>(json!({"name": "", "data": null})), None);
    let mut items = vec![json!({"title": ""}); 100_000];
    items.push(json!({"name": "", "new": 1}));
    assert_eq!(ignored::<Vec<Item>>(items.into()), Some("new".into()));
}

#[test]
fn skip_deserializing_fields_are_not_reported_and_hide_no_unknown_field() {
    #[derive(Serialize, Deserialize)]
    struct Item {
        #[serde(skip_deserializing)]
        cache: HashMap<String, Flat>,
    }

    let item = |key| (format!("{key}"), json!({"cache": {format!("{key}"): {"kind": "Empty"}}}));
    let mut items = serde_json::Map::from_iter((0..2000).map(item));
    assert_eq!(ignored::<HashMap<String, Item>>(items.clone().into()), None);
    items.insert("z".into(), json!({"cache": {}, "new": 1}));
    assert_eq!(ignored::<HashMap<String, Item>>(items.into()), Some("new".into()));
}

/// The search for unknown fields gets only `MIN_TRIALS` trials for a command this large. The
/// aliased fields that are `None` must not use them up before the search reaches the field `new`.
#[test]
fn a_leader_refuses_every_field_at_which_a_member_would_stop() {
    #[derive(Serialize, Deserialize)]
    struct Item {
        #[serde(alias = "old")]
        present: Option<u8>,
    }

    let mut items = BTreeMap::from_iter((0..20).map(|key| (key, BTreeMap::from([("old", None)]))));
    items.insert(20, [("new", Some(Bytes::from(vec![0; 1_000_000])))].into());
    let command = machine::pack([0; 8], &items).unwrap();
    assert!(machine::admit::<BTreeMap<u8, Item>>(&command).is_err_and(|why| why.contains("`new`")));
}

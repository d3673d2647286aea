//! The values that a commit wrote: one a line, with its kind, as JSON and as postcard in hex.

use std::fmt::Debug;

use bisim::protocol::Protocol;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// A value with a serde form.
pub(crate) trait Stored: Serialize + DeserializeOwned + Debug {}

impl<T: Serialize + DeserializeOwned + Debug> Stored for T {}

pub(crate) struct Fixture(pub(crate) &'static str);

impl Fixture {
    /// Returns both forms of the values of a kind.
    pub(crate) fn forms(&self, kind: &str) -> Vec<(Value, Vec<u8>)> {
        let lines = self.0.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        let forms = lines.filter(|line| line["kind"] == kind).map(|line| {
            let hex = line["postcard"].as_str().unwrap();
            let byte = |at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap();
            (line["json"].clone(), (0..hex.len()).step_by(2).map(byte).collect())
        });
        let forms: Vec<_> = forms.collect();
        assert!(!forms.is_empty(), "the fixture has no {kind}");
        forms
    }

    /// Reads the values of a kind. Both forms must give the same value.
    pub(crate) fn read<T: DeserializeOwned + Debug>(&self, kind: &str) -> Vec<T> {
        let read = |(json, bytes): (Value, Vec<u8>)| {
            let named: T = serde_json::from_value(json).expect(kind);
            let positional: T = postcard::from_bytes_exact(&bytes).expect(kind);
            assert_eq!(format!("{positional:?}"), format!("{named:?}"));
            named
        };
        self.forms(kind).into_iter().map(read).collect()
    }

    /// Reads the values of a kind whose forms are still written in the same way.
    pub(crate) fn unchanged<T: Stored>(&self, kind: &str) -> Vec<T> {
        let values = self.read(kind);
        let write = |value| (serde_json::json!(value), postcard::to_vec(value).unwrap());
        assert_eq!(values.iter().map(write).collect::<Vec<_>>(), self.forms(kind), "{kind}");
        values
    }

    /// Reads the messages, records and disks of a protocol, and returns the disks. The records are
    /// those of the first node, and must lead to its disk.
    pub(crate) fn disks<P>(&self, name: &str) -> Vec<P::Durable>
    where
        P: Protocol<Durable: Stored, Record: Stored, Message: Stored>,
    {
        self.unchanged::<P::Message>(&format!("{name} message"));
        let disks: Vec<P::Durable> = self.unchanged(&format!("{name} durable"));
        let mut replayed = P::Durable::default();
        for record in self.unchanged(&format!("{name} record")) {
            P::apply(&mut replayed, &record);
        }
        assert_eq!(replayed, disks[0], "{name}");
        disks
    }
}

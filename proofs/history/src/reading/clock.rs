//! The times that the events of a file may have, beside the order of their lines.

use jiff::tz::Offset;
use jiff::{Timestamp, civil};

use crate::datum::Datum;
use crate::reading::entry::NAMES;
use crate::reading::fields::{Names, UNITS, normalize};
use crate::reading::number::number;

/// The names of a time field, to which one of [`UNITS`] may be appended.
const TIMES: Names = &["time", "times", "timestamp", "@timestamp", "ts", "t", "date", "datetime"];
const BILLION: i128 = 1_000_000_000;

/// The time of each event, in billionths of the file's unit.
#[derive(Default)]
pub(crate) struct Clock {
    /// The name of the first time field, as the file spells it.
    pub(crate) field: Option<Datum>,
    /// One element for each client event in JSON or EDN.
    pub(crate) times: Vec<Option<i128>>,
}

impl Clock {
    /// Notes the time of the next event, which has these alternating field names and values.
    pub(crate) fn add(&mut self, fields: &[Datum]) {
        let mut fields = fields.as_chunks().0.iter();
        let time = fields.find_map(|[name, value]| {
            let is_time = self.field.as_ref().map_or_else(|| is_time(name), |known| known == name);
            let time = is_time.then(|| time(value))??;
            self.field.get_or_insert_with(|| name.clone());
            Some(time)
        });
        self.times.push(time);
    }

    /// Returns the index of the first event whose time is less than that of an event before it.
    pub(crate) fn first_decrease(&self) -> Option<usize> {
        let timed = || self.times.iter().enumerate().filter(|(_, time)| time.is_some());
        let mut pairs = timed().zip(timed().skip(1));
        pairs.find(|((_, before), (_, after))| before > after).map(|(_, (at, _))| at)
    }
}

fn is_time(name: &Datum) -> bool {
    let Some(name) = name.text().filter(|name| !NAMES.contains(name)) else { return false };
    let name = normalize(name);
    TIMES.iter().any(|time| name.strip_prefix(time).is_some_and(|unit| UNITS.contains(&unit)))
}

/// Parses a number, which may be in a string, or a date or a time of day in ISO 8601.
fn time(value: &Datum) -> Option<i128> {
    match value {
        Datum::Int(whole) => Some(i128::from(*whole) * BILLION),
        Datum::Number(digits) => {
            let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
            format!("{whole}{fraction:0<9.9}").parse().ok()
        }
        Datum::Text(text) => number(text).map_or_else(|| date(text), |number| time(&number)),
        _ => None,
    }
}

fn date(text: &str) -> Option<i128> {
    let of_day = || text.parse::<civil::Time>().map(|time| time.on(1970, 1, 1));
    let local = || Offset::UTC.to_timestamp(text.parse().or_else(|_| of_day())?);
    text.parse().or_else(|_| local()).ok().map(Timestamp::as_nanosecond)
}

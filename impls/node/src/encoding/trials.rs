//! Trials, which edit an encoded value and observe whether its type notices the edit.
//!
//! A type notices an edit if decoding fails, rejects more variants of an untagged enum, or yields a
//! different value. If the unedited bytes themselves decode differently each time, two values count
//! as different only if their numbers of fields differ.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::ops::Range;
use std::panic::catch_unwind;

use super::outline::Summary;
use super::read::count_errors;
use super::{Token, compact};

/// The budget for decoding edited copies of one value (trials), in bytes. A large value still gets
/// a budget of `MIN_TRIALS` trials.
const TRIAL_BYTES: usize = 16 << 20;
pub(super) const MIN_TRIALS: usize = 32;

/// A key that no type declares.
const ODD_KEY: Token<'_> = Token::Str("\0is this field read?");
/// A value of an unusual shape. A type that accepts it is assumed to accept any value.
const ODD_VALUE: [Token<'_>; 7] =
    [Token::Seq, Token::Unit, Token::Map, ODD_KEY, Token::Bool(true), Token::End, Token::End];

/// A function that decodes bytes as the user's type, frees them if owned, and re-encodes the value.
pub(super) type RoundTrip = fn(Cow<'_, [u8]>) -> Option<Vec<u8>>;

/// The result of a round trip.
struct Outcome {
    /// The number of errors that decoding recovered from, such as rejected untagged variants.
    errors: u64,
    value: Summary,
}

impl Outcome {
    fn of(bytes: Cow<'_, [u8]>, round_trip: RoundTrip) -> Option<Self> {
        // The user's conversion code may panic on an edited value, which must not stop the member.
        let (again, errors) = count_errors(|| catch_unwind(|| round_trip(bytes)));
        Some(Self { errors, value: Summary::of(&again.ok()??)? })
    }
}

/// Sorts ranges that nest or are disjoint, and drops those that are within another.
pub(super) fn outermost(ranges: impl IntoIterator<Item = Range<usize>>) -> Vec<Range<usize>> {
    let mut ranges = Vec::from_iter(ranges);
    ranges.sort_unstable_by_key(|range| range.start);
    ranges.dedup_by(|next, kept| next.start < kept.end);
    ranges
}

/// Decodes edited copies of one encoded value, to learn which parts of it the user's type ignores.
/// The methods take maps and entries as byte ranges of the value.
pub(super) struct Trials<'a> {
    bytes: &'a [u8],
    round_trip: RoundTrip,
    /// The outcome for the unedited bytes. It is computed lazily, because an edit that fails to
    /// decode needs no comparison.
    unedited: OnceCell<Option<Outcome>>,
    count: usize,
}

impl<'a> Trials<'a> {
    pub(super) fn new(bytes: &'a [u8], round_trip: RoundTrip) -> Self {
        Self { bytes, round_trip, unedited: OnceCell::new(), count: 0 }
    }

    pub(super) fn are_spent(&self) -> bool {
        self.count >= MIN_TRIALS.max(TRIAL_BYTES / self.bytes.len())
    }

    /// Returns whether the unedited bytes can be decoded and encoded again. If they cannot, a
    /// failure to decode an edited copy says nothing about the edit.
    pub(super) fn can_repeat(&self) -> bool {
        self.unedited.get_or_init(|| Outcome::of(self.bytes.into(), self.round_trip)).is_some()
    }

    /// Returns whether the type discards all `maps`, that is, whether it does not notice when they
    /// are replaced with `ODD_VALUE`.
    pub(super) fn discards(&mut self, maps: impl IntoIterator<Item = Range<usize>>) -> bool {
        self.ignores_edit(outermost(maps), &ODD_VALUE)
    }

    /// Returns whether the type ignores a further entry with `key` at the end of `map`.
    pub(super) fn ignores_entry(&mut self, map: &Range<usize>, key: Token<'_>) -> bool {
        let end = map.end - 1;
        self.ignores_edit(outermost(Some(end..end)), &[&[key][..], &ODD_VALUE].concat())
    }

    /// Returns whether the type ignores unknown keys in `map`. A `HashMap`, for example, does not.
    pub(super) fn ignores_unknown_fields(&mut self, map: &Range<usize>) -> bool {
        self.ignores_entry(map, ODD_KEY)
    }

    pub(super) fn ignores_removal(
        &mut self,
        entries: impl IntoIterator<Item = Range<usize>>,
    ) -> bool {
        self.ignores_edit(outermost(entries), &[])
    }

    /// Replaces each of the sorted and disjoint `ranges` with `tokens`, and returns whether the
    /// user's type ignores the edit.
    fn ignores_edit(&mut self, ranges: Vec<Range<usize>>, tokens: &[Token<'_>]) -> bool {
        let replacement = Vec::from_iter(tokens.iter().flat_map(compact::encode));
        let kept = self.bytes.len() - ranges.iter().map(Range::len).sum::<usize>();
        let mut edited = Vec::with_capacity(kept + ranges.len() * replacement.len());
        let mut position = 0;
        for range in ranges {
            edited.extend_from_slice(&self.bytes[position..range.start]);
            edited.extend_from_slice(&replacement);
            position = range.end;
        }
        edited.extend_from_slice(&self.bytes[position..]);
        self.count += 1;

        let Some(outcome) = Outcome::of(edited.into(), self.round_trip) else { return false };
        let repeat = || Outcome::of(self.bytes.into(), self.round_trip);
        let Some(unedited) = self.unedited.get_or_init(repeat) else { return false };
        let differs = |outcome: Outcome| outcome.value != unedited.value;
        // A field may default to the current time, so two decodings of the unedited bytes may
        // differ. A different value then does not show that the type has noticed the edit.
        let is_unstable = || repeat().is_some_and(differs);
        outcome.errors <= unedited.errors
            && outcome.value.fields == unedited.value.fields
            && (!differs(outcome) || is_unstable())
    }
}

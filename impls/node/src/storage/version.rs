//! The file with the [version](crate::StateMachine::version) that the commands in the log belong
//! to. It holds a decimal number, and a folder without it has version 0.
//!
//! The file changes only while the log holds no command after its snapshot. Commands behind the
//! snapshot do not count, because [`Member::with_history_floor`] keeps every member from applying
//! them. A compaction at the stop would not suffice: a core compacts only what it knows to be
//! decided.
//!
//! The user supplies the version, because no digest covers the last commands before a crash, and a
//! hash of the executable would refuse harmless rebuilds.

use std::fs;
use std::io::{self, Write as _};

use bisim::consensus::LogIndex;
use bisim::protocol::{Effects, Event, Protocol as _};
use bisim::service::{Core, Entry, Journal, Machine, Member, Settings};
use bytes::Bytes;

use super::folder::{Folder, failed, private, sync_folder};
use crate::{Error, ErrorKind};

pub(crate) const FILE: &str = "version";
/// The next content of [`FILE`]. A crash may leave this file behind, and nothing reads it.
pub(crate) const DRAFT: &str = "version.new";

/// Gives the folder the program's `version`. Fails if its log holds commands of another version.
pub(crate) fn adopt<C: Core>(
    folder: &Folder,
    journal: &Journal<C::Hard>,
    version: u64,
) -> Result<(), Error> {
    let stored = read(folder)?;
    if stored == version {
        return Ok(());
    }
    if holds_commands::<C>(folder, journal) {
        return Err(ErrorKind::Machine.because(format!(
            "the log in {} holds commands of version {stored}, but this program has version \
             {version}. If a majority serves with this program, replace this member. Otherwise \
             first kill the members that run it, and then run the program of version {stored} on \
             every member. To change the version, then pause the writes, wait until a read \
             succeeds and all members have applied the same index, end them with `Node::stop`, and \
             start this program on all of them. Only if version {stored} cannot run, use \
             `Node::salvage_folders` (see \"Deploy a bug fix\" in the manual of bisim-node)",
            folder.path.display()
        )));
    }
    write(folder, version).map_err(|why| failed(&folder.path, &why))
}

/// Returns the folder's version, if it is not `version` and the log holds a command.
pub(crate) fn conflict<C: Core>(
    folder: &Folder,
    journal: &Journal<C::Hard>,
    version: u64,
) -> Result<Option<u64>, Error> {
    let stored = read(folder)?;
    Ok((stored != version && holds_commands::<C>(folder, journal)).then_some(stored))
}

fn read(folder: &Folder) -> Result<u64, Error> {
    let path = folder.path.join(FILE);
    let bytes = match fs::read(&path) {
        Err(why) if why.kind() == io::ErrorKind::NotFound => return Ok(0),
        bytes => bytes.map_err(|why| failed(&folder.path, &why))?,
    };
    let (text, ..) = encoding_rs::UTF_8.decode(&bytes);
    text.trim().parse().map_err(|_| {
        ErrorKind::Damaged.because(format!(
            "{} is damaged, because it holds no number: write the version of the last program that \
             ran on this folder into it, or replace this member",
            path.display()
        ))
    })
}

/// Replaces the file atomically and durably.
fn write(folder: &Folder, version: u64) -> io::Result<()> {
    let draft = folder.path.join(DRAFT);
    let mut file = private().create(true).truncate(true).open(&draft)?;
    writeln!(file, "{version}")?;
    file.sync_all()?;
    fs::rename(draft, folder.path.join(FILE))?;
    sync_folder(&folder.path)
}

/// Returns whether `journal` holds a command after its snapshot. Runs none of the user's code.
fn holds_commands<C: Core>(folder: &Folder, journal: &Journal<C::Hard>) -> bool {
    let member = Member::<C, Detector>::joining(folder.identity.id, Settings::default());
    let mut member = member.with_steps_per_event(0);
    member.handle(Event::Recover(journal.clone()), &mut Effects::<_>::new());

    // A leader may have acknowledged a command that this member has only stored.
    let next = LogIndex(member.applied() - member.base()).next();
    let is_command = |entry: &Entry| matches!(entry, Entry::Call(call) if !call.command.is_empty());
    let has_unapplied = member.core().map(C::durable).is_some_and(|disk| {
        disk.log.entries_from(next).iter().any(|entry| is_command(&entry.command))
    });
    member.machine().has_applied || has_unapplied
}

/// A state machine that only notes whether a command has reached it.
#[derive(Clone, Default)]
struct Detector {
    has_applied: bool,
}

impl Machine for Detector {
    fn apply(&mut self, command: &Bytes) -> Bytes {
        // An empty command comes from the node itself, and never reaches the user's machine.
        self.has_applied |= !command.is_empty();
        Bytes::new()
    }

    fn query(&self, _: &Bytes) -> Bytes {
        Bytes::new()
    }

    fn snapshot(&self) -> Vec<Bytes> {
        Vec::new()
    }

    fn restore(_: &[Bytes]) -> Option<Self> {
        Some(Self::default())
    }
}

//! The journal in redb: one commit, with one fsync, for each group of records.

use std::io;

use bisim::service::{Journal, Record};
use redb::{Database, ReadableDatabase as _, ReadableTable as _, TableDefinition};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::folder::{Folder, damaged, failed};
use crate::{Error, wire};

/// The groups: records in postcard and a checksum, cut into pieces. A key holds the last serial of
/// the group, and the number of the piece.
const GROUPS: TableDefinition<'_, (u64, u32), &[u8]> = TableDefinition::new("groups");
/// The serial below which all records are obsolete.
const FLOOR: TableDefinition<'_, (), u64> = TableDefinition::new("floor");
/// The size of a piece. redb rounds a page up to a power of two.
const PIECE: usize = (64 << 10) - 64;
/// The obsolete rows that a commit deletes, beyond as many as it adds.
const DELETIONS: usize = 64;

pub(crate) struct Store {
    database: Database,
    pub(crate) folder: Folder,
    floor: u64,
}

pub(crate) fn builder() -> redb::Builder {
    let mut builder = Database::builder();
    // The journal is read once, so a large cache would only hold memory.
    builder.set_check_integrity_on_open(true).set_cache_size(4 << 20);
    builder
}

/// Writes an empty journal.
pub(crate) fn create(folder: &Folder) -> Result<(), Error> {
    let write = || {
        let database = builder().create(folder.journal())?;
        let transaction = database.begin_write()?;
        transaction.open_table(GROUPS)?;
        transaction.open_table(FLOOR)?;
        Ok(transaction.commit()?)
    };
    write().map_err(|why| explain(folder, why))
}

fn explain(folder: &Folder, error: redb::Error) -> Error {
    use io::ErrorKind::{InvalidData, UnexpectedEof};
    match error {
        redb::Error::Io(why) if !matches!(why.kind(), InvalidData | UnexpectedEof) => {
            failed(&folder.path, &why)
        }
        redb::Error::DatabaseAlreadyOpen | redb::Error::PreviousIo => {
            failed(&folder.path, &io::Error::other(error.to_string()))
        }
        _ => damaged(&folder.path, error),
    }
}

impl Store {
    pub(crate) fn new(folder: Folder, database: Database) -> Self {
        Self { database, folder, floor: 0 }
    }

    pub(crate) fn open(folder: Folder) -> Result<Self, Error> {
        let database = builder().open(folder.journal());
        let database = database.map_err(|why| explain(&folder, why.into()))?;
        Ok(Self::new(folder, database))
    }

    /// Reads the records, and checks that none is lost.
    pub(crate) fn load<H: Default + DeserializeOwned>(&mut self) -> Result<Journal<H>, Error> {
        let mark = self.folder.mark()?;
        let mut journal = Journal::default();
        for group in self.read().map_err(|why| explain(&self.folder, why))? {
            let records = self.folder.verified(&group).and_then(wire::decode::<Vec<Record<H>>>);
            let records = records.ok_or_else(|| damaged(&self.folder.path, "a checksum is wrong"));
            records?.into_iter().for_each(|record| journal.push(record));
        }
        let last = journal.records().last().map_or(0, |record| record.serial);
        if last < mark {
            let why = format!("the journal ends at record {last}, but {mark} was committed");
            return Err(damaged(&self.folder.path, why));
        }
        Ok(journal)
    }

    fn read(&mut self) -> Result<Vec<Vec<u8>>, redb::Error> {
        let transaction = self.database.begin_read()?;
        self.floor = transaction.open_table(FLOOR)?.get(())?.map_or(0, |floor| floor.value());
        let mut groups = Vec::<Vec<u8>>::new();
        for row in transaction.open_table(GROUPS)?.range((self.floor, 0)..)? {
            let (key, piece) = row?;
            match groups.last_mut() {
                Some(group) if key.value().1 > 0 => group.extend_from_slice(piece.value()),
                _ => groups.push(piece.value().to_vec()),
            }
        }
        Ok(groups)
    }

    /// Makes a group of records durable. After an error, the store must not be used again.
    pub(crate) fn append<H: Serialize>(&mut self, records: &[Record<H>]) -> Result<(), Error> {
        let Some(last) = records.last() else { return Ok(()) };
        let group = self.folder.with_checksum(wire::encode(&records).into());
        let floor = records.iter().filter_map(Record::obsoletes).max();
        self.commit(last.serial, &group, floor).map_err(|why| explain(&self.folder, why))?;
        self.folder.set_mark(last.serial)
    }

    fn commit(&mut self, last: u64, group: &[u8], floor: Option<u64>) -> Result<(), redb::Error> {
        let transaction = self.database.begin_write()?;
        if let Some(floor) = floor {
            transaction.open_table(FLOOR)?.insert((), floor)?;
            self.floor = floor;
        }
        let mut groups = transaction.open_table(GROUPS)?;
        for (number, piece) in (0..).zip(group.chunks(PIECE)) {
            groups.insert((last, number), piece)?;
        }
        for _ in 0..DELETIONS + group.len().div_ceil(PIECE) {
            if groups.first()?.is_none_or(|(key, _)| key.value().0 >= self.floor) {
                break;
            }
            groups.pop_first()?;
        }
        drop(groups);
        Ok(transaction.commit()?)
    }
}

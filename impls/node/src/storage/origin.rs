//! The origin of a cluster: a number that distinguishes two clusters with the same name. It is a
//! hash of the founders, unless the cluster was [restored](crate::backup) from a backup.
//!
//! A joiner adopts the origin of the first peer whose handshake it accepts, and stores it before it
//! handles a message. Otherwise it could carry the state of one cluster into another.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use xxhash_rust::xxh3::xxh3_64;

use super::folder::{Folder, damaged, failed, private, sync_folder};
use crate::Error;
use crate::encoding::compact;

/// The file in which a joiner or restored founder stores its origin, followed by the origin's
/// bitwise complement as a check against damage.
pub(super) const FILE: &str = "origin";

pub(crate) struct Origin {
    hash: OnceLock<u64>,
    folder: PathBuf,
}

impl Origin {
    /// Hashes the identity's founders, or else reads the stored origin. Fails if its file cannot
    /// be read, or if it is missing or damaged although the member `has_entries`.
    pub(crate) fn load(folder: &Folder, has_entries: bool) -> Result<Self, Error> {
        let path = &folder.path;
        let hash = match (&folder.identity.founders, fs::read(path.join(FILE))) {
            (Some(founders), _) => Some(xxh3_64(&compact::encode(founders))),
            (None, Err(why)) if why.kind() == io::ErrorKind::NotFound => None,
            (None, bytes) => {
                let pair = compact::decode::<(u64, u64)>(&bytes.map_err(|why| failed(path, &why))?);
                pair.and_then(|(hash, complement)| (hash == !complement).then_some(hash))
            }
        };
        if hash.is_none() && has_entries {
            return Err(damaged(path, format!("the file `{FILE}` is missing or was changed")));
        }
        Ok(Self { hash: hash.map(OnceLock::from).unwrap_or_default(), folder: path.clone() })
    }

    pub(crate) fn get(&self) -> Option<u64> {
        self.hash.get().copied()
    }

    /// Adopts and stores a peer's origin if this member has none yet. Returns whether the peer has
    /// an origin that equals this member's.
    pub(crate) fn meet(&self, theirs: Option<u64>) -> Result<bool, Error> {
        let Some(theirs) = theirs else { return Ok(false) };
        if self.get().is_none() {
            store(&self.folder, theirs).map_err(|why| failed(&self.folder, &why))?;
        }
        Ok(*self.hash.get_or_init(|| theirs) == theirs)
    }
}

pub(super) fn store(folder: &Path, hash: u64) -> io::Result<()> {
    let mut file = private().create(true).truncate(true).open(folder.join(FILE))?;
    file.write_all(&compact::encode(&(hash, !hash)))?;
    file.sync_all()?;
    sync_folder(folder)
}

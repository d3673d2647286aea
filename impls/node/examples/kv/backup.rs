//! Backups as files.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::Path;

use bisim_node::{Algorithm, BackupInfo, Membership, Node};

use crate::Result;
use crate::arguments::read;
use crate::store::Store;

/// Writes a backup to a new file, and prints its warnings. The file is durable when this returns,
/// unless a warning says otherwise. No part of it is left after a failure.
pub(crate) fn save(path: &Path, backup: &[u8]) -> Result<String> {
    let write = || -> io::Result<()> {
        let folder = path.parent().filter(|it| it.is_dir()).unwrap_or(".".as_ref());
        let mut file = tempfile::NamedTempFile::new_in(folder)?;
        file.write_all(backup)?;
        file.as_file().sync_all()?;
        file.persist_noclobber(path)?;
        // The file's name survives a power failure only once its folder is synced. Windows cannot
        // open a folder for that, and neither can a user who may write to it but not read it.
        match File::open(folder) {
            Ok(folder) => folder.sync_all().inspect_err(|_| _ = fs::remove_file(path))?,
            Err(why) => eprintln!(
                "warning: cannot sync {} ({why}), so a power failure may lose the backup",
                folder.display()
            ),
        }
        Ok(())
    };
    let (name, info) = (path.display(), BackupInfo::of(backup)?);
    write().map_err(|why| {
        format!("cannot write {name} ({why}): choose a writable path that does not exist yet")
    })?;
    info.warnings.iter().for_each(|warning| eprintln!("warning: {warning}"));
    Ok(format!("wrote {} bytes to {name}: {info}", backup.len()))
}

/// Reads a backup, and prints its warnings. Returns it with the algorithm for the new cluster,
/// which is that of the old cluster unless one is `named`.
fn load(path: &Path, named: Option<Algorithm>) -> Result<(Vec<u8>, Algorithm)> {
    let backup = read(path)?;
    let info = BackupInfo::of(&backup)?;
    for warning in &info.warnings {
        eprintln!("warning: when the backup was taken, {warning}");
    }
    let algorithm = named.or(info.algorithm).unwrap_or_else(|| {
        eprintln!(
            "note: the backup does not record its algorithm, so raft is used (see --algorithm)"
        );
        Algorithm::Raft
    });
    Ok((backup, algorithm))
}

/// Creates the folders of a new cluster in `parent`, from the backup in a file.
pub(crate) fn restore(
    path: &Path,
    parent: &Path,
    cluster: &str,
    named: Option<Algorithm>,
    founders: &Membership,
) -> Result<String> {
    let (backup, algorithm) = load(path, named)?;
    Node::restore_cluster::<Store>(parent, cluster, algorithm, founders, &backup)?;
    let (info, parent) = (BackupInfo::of(&backup)?, parent.display());
    Ok(format!(
        "restored {info}, {algorithm}\nmove each data folder in {parent} to its member's host, and \
         run `kv serve` on it"
    ))
}

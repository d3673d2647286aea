//! A program written against the items that the release 843faef2 added. It must compile and pass
//! unchanged: if it fails, mend the crate, not the program.

use bisim_node::{Algorithm, BackupInfo, Error, Node};

use crate::store::Store;

#[test]
fn a_backup_names_its_algorithm_and_its_warnings() -> Result<(), Error> {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/format-1/zab");
    let backup = Node::backup_folders::<Store>([folder])?.backup;
    let BackupInfo { algorithm, warnings, .. } = BackupInfo::of(&backup)?;
    assert_eq!((algorithm, warnings), (Some(Algorithm::Zab), Vec::<String>::new()));
    Ok(())
}

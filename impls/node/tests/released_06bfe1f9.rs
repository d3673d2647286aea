//! A program written against the items that the release 06bfe1f9 added. It must compile and pass
//! unchanged: if it fails, mend the crate, not the program.

use bisim_node::{Algorithm, BackupInfo, Error, FolderBackup, Membership, Node, NodeId, Options};

use crate::format::has_the_stored_state;
use crate::ports::free_address;
use crate::store::Store;

const ORIGIN: u64 = 2_033_851_258_758_348_373;

#[tokio::test]
async fn a_backup_of_format_2_restores_whole() -> Result<(), Error> {
    let stored = include_bytes!("format-2/06bfe1f9.backup");
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/format-1/zab");
    let FolderBackup { backup, warnings, .. } = Node::backup_folders::<Store>([folder])?;
    assert_eq!(warnings, Vec::<String>::new());
    for backup in [&stored[..], &backup] {
        let BackupInfo { cluster, origin, index, .. } = BackupInfo::of(backup)?;
        assert_eq!((cluster, origin, index), (Some("format-1".to_owned()), ORIGIN, 44_u64));
    }
    for algorithm in Algorithm::ALL {
        let (parent, address) = (tempfile::tempdir().unwrap(), free_address().unwrap());
        let founders = Membership::default().with_voter(NodeId(1), &address);
        Node::restore_cluster::<Store>(&parent, "format-1", *algorithm, &founders, stored)?;
        let _node = Node::open::<Store>(parent.path().join("1"), Options::default()).await?;
        has_the_stored_state(&address).await;
    }
    Ok(())
}

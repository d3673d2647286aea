//! The keys of a [`bisim::scheduler::lease_queue::Queue`], to watch, list and remove them.

use bisim::store::{Bytes, Keys};

/// A key prefix such as `NAME/task/`, under which each key ends in a task id.
#[derive(Clone, Debug)]
pub(super) struct Folder(Bytes);

impl Folder {
    pub(super) fn key(&self, id: &[u8]) -> Bytes {
        [&self.0, id].concat().into()
    }

    pub(super) fn id(&self, key: &[u8]) -> Bytes {
        key.strip_prefix(&*self.0).unwrap_or_default().to_vec().into()
    }

    pub(super) fn all(&self) -> Keys {
        Keys::prefix(&self.0)
    }

    /// Returns the range of this folder's keys after `id`, or all of them for `None`.
    pub(super) fn after(&self, id: Option<&Bytes>) -> Keys {
        match (self.all(), id) {
            (Keys::Between(_, end), Some(id)) => {
                Keys::Between(self.key(&[id, &b"\0"[..]].concat()), end)
            }
            (all, _) => all,
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Layout {
    pub(super) name: String,
    pub(super) tasks: Folder,
    pub(super) claims: Folder,
    pub(super) results: Folder,
    pub(super) dead: Folder,
    pub(super) unseen: Folder,
}

impl Layout {
    pub(super) fn new(name: &str) -> Self {
        let folder = |part| Folder(format!("{name}/{part}/").as_str().into());
        let [tasks, claims, results, dead, unseen] =
            ["task", "claim", "result", "dead", "unseen"].map(folder);
        Self { name: name.into(), tasks, claims, results, dead, unseen }
    }
}

//! The tree of a breadth-first search, which stands in for the states of wide levels.
//!
//! A worker drops each new state of such a level, and keeps a [`Link`] to its parent. The links
//! lead back to the last level whose states were stored. A level is explored in the order of this
//! tree, so consecutive states share most of their ancestors, and only the others are computed
//! again.

use std::any::Any;
use std::sync::Arc;

/// The maximum number of links in a `Generation`: as many as the `u8` in `Link::parent` can index.
pub(crate) const GENERATION: usize = 1 << u8::BITS;

/// A node of the search tree. Unless it is a root, its state is not stored, but recomputed from its
/// parent and the action that led to it.
#[derive(Clone, Copy, Default)]
#[repr(C, packed)]
pub(crate) struct Link {
    /// The fingerprint of the state itself, not of its representative under symmetry reduction.
    pub(crate) fingerprint: u64,
    /// The index of the parent in the generation before. For a root, its own index.
    pub(crate) parent: u8,
    /// The index of the action among those of the parent. It is only a hint: the model may list its
    /// actions in another order each time, and a large index wraps around.
    pub(crate) action: u16,
}

/// Some states of one level whose parents are in one generation of the level before.
pub(crate) struct Generation {
    /// At most [`GENERATION`] links, sorted by their parents.
    links: Box<[Link]>,
    /// The generation of the parents, or `None` for roots, whose states are stored.
    before: Option<Arc<Generation>>,
    /// The number of generations before this one.
    height: usize,
    pub(crate) depth: u32,
}

impl Generation {
    /// Returns the fingerprint of the parent of a state, if this generation has the state.
    pub(crate) fn parent_of(&self, fingerprint: u64) -> Option<u64> {
        let before = self.before.as_ref()?;
        let link = self.links.iter().find(|link| link.fingerprint == fingerprint)?;
        Some(before.links[usize::from(link.parent)].fingerprint)
    }
}

/// Drops the ancestor generations in a loop, because recursion could overflow the stack.
impl Drop for Generation {
    fn drop(&mut self) {
        let mut before = self.before.take();
        while let Some(mut generation) = before.and_then(Arc::into_inner) {
            before = generation.before.take();
        }
    }
}

/// A generation with the stored states (`roots`) from which it descends. The roots are freed with
/// the last branch that has them, while the generations stay for the paths of counterexamples.
#[derive(Clone)]
pub(crate) struct Branch {
    pub(crate) roots: Arc<dyn Any + Send + Sync>,
    pub(crate) generation: Arc<Generation>,
}

impl Branch {
    /// Creates the branch of a block of stored states, given their fingerprints.
    pub(crate) fn of_roots(roots: Arc<dyn Any + Send + Sync>, keys: &[u64], depth: u32) -> Self {
        assert!(keys.len() <= GENERATION, "a block fits into one generation");
        let link = |(parent, &fingerprint)| Link { fingerprint, parent, action: 0 };
        let links = (0..=u8::MAX).zip(keys).map(link).collect();
        Self { roots, generation: Arc::new(Generation { links, before: None, height: 0, depth }) }
    }

    pub(crate) fn links(&self) -> &[Link] {
        &self.generation.links
    }

    /// Updates `path` to hold the links from a root to the link at `index`. Returns the length of
    /// the prefix that did not change.
    pub(crate) fn trace(&self, mut index: usize, path: &mut Vec<Link>) -> usize {
        let mut generation = &*self.generation;
        path.resize(generation.height + 1, Link::default());
        loop {
            // The tree has each state once, so equal fingerprints have equal ancestors.
            let link = generation.links[index];
            if path[generation.height].fingerprint == link.fingerprint {
                return generation.height + 1;
            }
            path[generation.height] = link;
            let Some(before) = &generation.before else { return 0 };
            (generation, index) = (before, link.parent.into());
        }
    }
}

/// The position of a step in the tree: its parent state and the index of its action.
#[derive(Clone, Copy)]
pub(crate) struct Origin {
    /// The number that [`NextLevel::open`] has given to the branch of the parent.
    pub(crate) branch: u32,
    pub(crate) parent: u8,
    pub(crate) action: u16,
}

/// The links that one worker has found for the next level, with the branches of their parents.
#[derive(Default)]
pub(crate) struct NextLevel(Vec<(Branch, Vec<Link>)>);

impl NextLevel {
    /// Begins to collect the children of a branch. Returns its number.
    pub(crate) fn open(&mut self, branch: &Branch) -> u32 {
        self.0.push((branch.clone(), Vec::new()));
        u32::try_from(self.0.len() - 1).expect("the branches of a level are numbered in 32 bits")
    }

    pub(crate) fn add(&mut self, Origin { branch, parent, action }: Origin, fingerprint: u64) {
        self.0[branch as usize].1.push(Link { fingerprint, parent, action });
    }

    /// Passes all links to `queue` as new branches, in the order of the tree.
    pub(crate) fn close(&mut self, queue: &mut dyn FnMut(Branch)) {
        for (Branch { roots, generation: before }, mut links) in self.0.drain(..) {
            // Several workers insert states shard by shard, so the links are not in parent order.
            links.sort_by_key(|link| link.parent);
            let (height, depth) = (before.height + 1, before.depth + 1);
            for links in links.chunks(GENERATION) {
                let before = Some(Arc::clone(&before));
                let generation =
                    Arc::new(Generation { links: links.into(), before, height, depth });
                queue(Branch { roots: Arc::clone(&roots), generation });
            }
        }
    }
}

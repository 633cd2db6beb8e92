//! Who has blocked whom, for the receipts and typing indicators that the hub pushes.
//!
//! A receipt goes to up to 100 members, and reading two rows for each would cost more than the
//! push. So a user's blocks are read once, and again after they have changed. A node's rows are
//! never behind its events, so what is read after an event includes that event.

use std::{
    cell::RefCell,
    collections::{BTreeSet, HashMap},
    fmt,
};

use proto::im::id::UserId;
use state_chat::Signal;

/// Most users whose blocks are cached. A full cache is emptied.
const CACHED_USERS_MAX: usize = 65_536;

/// Reads the users whom a user has blocked; `None` if the rows are unreadable.
type ReadBlocks = Box<dyn Fn(&UserId) -> Option<BTreeSet<UserId>> + Send + Sync>;

/// A cache of the users' blocks. The default knows of none.
#[derive(Default)]
pub struct BlockCache {
    read: Option<ReadBlocks>,
    blocked_by: RefCell<HashMap<UserId, BTreeSet<UserId>>>,
}

impl BlockCache {
    /// A cache of what `read` returns: the users whom a user has blocked. While it returns `None`,
    /// that user's activity is hidden.
    pub fn new(read: impl Fn(&UserId) -> Option<BTreeSet<UserId>> + Send + Sync + 'static) -> Self {
        Self { read: Some(Box::new(read)), blocked_by: RefCell::default() }
    }

    /// Whether the receipts and the typing of `from` reach `to`.
    pub(super) fn activity_passes(&self, from: &UserId, to: &UserId) -> bool {
        from == to
            || Signal::Activity.passes(from, to, &|owner, peer| self.has_blocked(owner, peer))
    }

    /// Forgets the blocks of a user who has changed them.
    pub(super) fn forget(&mut self, owner: &UserId) {
        self.blocked_by.get_mut().remove(owner);
    }

    /// Forgets all blocks, because events were missed.
    pub(super) fn clear(&mut self) {
        self.blocked_by.get_mut().clear();
    }

    fn has_blocked(&self, owner: &UserId, peer: &UserId) -> bool {
        let Some(read) = &self.read else { return false };
        let mut cache = self.blocked_by.borrow_mut();
        if let Some(blocked) = cache.get(owner) {
            return blocked.contains(peer);
        }

        let Some(blocked) = read(owner) else { return true };
        if cache.len() >= CACHED_USERS_MAX {
            cache.clear();
        }
        cache.entry(owner.clone()).or_insert(blocked).contains(peer)
    }
}

impl fmt::Debug for BlockCache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BlockCache").finish_non_exhaustive()
    }
}

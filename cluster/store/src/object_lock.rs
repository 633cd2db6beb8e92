//! One change at a time to this node's copy of an object.

use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
};

use parking_lot::Mutex;
use state_cluster::objects::ObjectId;
use tokio::sync::{Mutex as AsyncMutex, OwnedMutexGuard};

/// The locks that are held or awaited. Their number is bounded by that of requests and repairs.
#[derive(Default)]
pub(crate) struct ObjectLocks(Mutex<BTreeMap<ObjectId, Weak<AsyncMutex<()>>>>);

impl ObjectLocks {
    pub(crate) async fn lock(&self, id: &ObjectId) -> OwnedMutexGuard<()> {
        let mutex = {
            let mut locks = self.0.lock();
            locks.retain(|_, mutex| mutex.strong_count() > 0);

            let mutex = locks.get(id).and_then(Weak::upgrade).unwrap_or_default();
            locks.insert(id.clone(), Arc::downgrade(&mutex));
            mutex
        };
        mutex.lock_owned().await
    }
}

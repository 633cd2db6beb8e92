//! Invariants of live chat leases.

use alloc::collections::{BTreeMap, BTreeSet};

use proto::{
    im::{LiveChatId, LiveChatLease},
    store::View,
};

use super::{Rule, Violation, all, hold};
use crate::{
    expiry::ExpiryTask,
    key::{self, table},
    tx,
};

pub(super) fn check(view: &dyn View) -> Result<(), Violation> {
    let leases: BTreeMap<LiveChatId, LiveChatLease> =
        all(view, table::LIVE, |rest| LiveChatId::try_from(rest.text()?).ok())?;
    let counts = tx::read(view, &key::lease_count()).unwrap_or_default();
    let counted = u32::try_from(leases.len()).is_ok_and(|count| count == counts.leases);
    hold(Rule::Live, counted, || key::lease_count().into_bytes())?;
    let mut epochs = BTreeSet::new();
    for (room, lease) in &leases {
        let due = key::expiry_task(lease.until, &ExpiryTask::LiveLease(room.clone()));
        let is_filed = view.get(due.bytes()).is_some();
        let is_fresh = lease.epoch <= counts.epoch && epochs.insert(lease.epoch);
        hold(Rule::Live, is_filed && is_fresh, || key::live(room).into_bytes())?;
    }
    Ok(())
}

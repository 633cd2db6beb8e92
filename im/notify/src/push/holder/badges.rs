//! The badges that devices are believed to show. Only the holder knows them, by hashes.

use std::collections::BTreeMap;

use proto::{im::UserId, time::LogTime};
use state_chat::push::TargetId;

use super::shown::{hash, make_room};

/// Most devices that are remembered, at about 50 bytes each.
const DEVICES_MAX: usize = 500_000;

/// The badge of one device.
#[derive(Clone, Copy, Debug)]
pub(super) struct DeviceBadge {
    /// `None` after a push failed, and after the app was connected and set the badge itself.
    pub(super) count: Option<u32>,
    /// When the device's last push was admitted.
    pub(super) admitted_at: LogTime,
}

/// When it is full, it forgets the older part. Those badges are right again with their next push.
#[derive(Debug, Default)]
pub(super) struct Badges {
    /// By hashes of user and device.
    devices: BTreeMap<(u64, u64), DeviceBadge>,
}

fn key(id: &TargetId) -> (u64, u64) {
    (hash(&id.user), hash(&id.device))
}

impl Badges {
    pub(super) fn get(&self, id: &TargetId) -> Option<DeviceBadge> {
        self.devices.get(&key(id)).copied()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.devices.is_empty()
    }

    pub(super) fn of_user(&self, user: &UserId) -> impl Iterator<Item = &DeviceBadge> {
        let user = hash(user);
        self.devices.range((user, 0)..=(user, u64::MAX)).map(|(_, badge)| badge)
    }

    /// Notes that a push to a device is in flight.
    pub(super) fn admit(&mut self, id: &TargetId, now: LogTime) {
        make_room(&mut self.devices, DEVICES_MAX, |badge| badge.admitted_at);
        let first = DeviceBadge { count: Some(0), admitted_at: now };
        self.devices.entry(key(id)).or_insert(first).admitted_at = now;
    }

    /// Does nothing for a device that had no push admitted.
    pub(super) fn set(&mut self, id: &TargetId, count: Option<u32>) {
        if let Some(badge) = self.devices.get_mut(&key(id)) {
            badge.count = count;
        }
    }
}

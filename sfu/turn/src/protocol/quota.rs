//! Allocation quotas per participant and per node.

use std::{collections::BTreeMap, sync::Arc};

use parking_lot::Mutex;

use super::refusal::Refusal;

#[derive(Debug, Default)]
struct Usage {
    total: u32,
    by_participant: BTreeMap<String, u32>,
}

/// The quotas that all sessions of a node share.
#[derive(Debug)]
pub struct Quotas {
    per_participant: u32,
    total: u32,
    usage: Arc<Mutex<Usage>>,
}

/// One allocation's share, returned when dropped.
#[derive(Debug)]
pub(super) struct Permit {
    pub(super) participant: String,
    usage: Arc<Mutex<Usage>>,
}

impl Quotas {
    /// Unused quotas.
    #[must_use]
    pub fn new(per_participant: u32, total: u32) -> Self {
        Self { per_participant, total, usage: Arc::default() }
    }

    pub(super) fn acquire(&self, participant: &str) -> Result<Permit, Refusal> {
        let mut usage = self.usage.lock();
        let held = usage.by_participant.get(participant).copied().unwrap_or(0);
        if held >= self.per_participant {
            return Err(Refusal::ParticipantQuota);
        }
        if usage.total >= self.total {
            return Err(Refusal::NodeQuota);
        }
        usage.total += 1;
        usage.by_participant.insert(participant.to_owned(), held + 1);
        Ok(Permit { participant: participant.to_owned(), usage: Arc::clone(&self.usage) })
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut usage = self.usage.lock();
        usage.total -= 1;
        match usage.by_participant.get_mut(&self.participant) {
            Some(held @ 2..) => *held -= 1,
            _ => drop(usage.by_participant.remove(&self.participant)),
        }
    }
}

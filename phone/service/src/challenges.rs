//! The challenges that await their answer. One is the first step of a call, and no refusal. But a
//! carrier that has no password just gives up, so a challenge that stays unanswered becomes one.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use cluster_http::rate_limit::network_of;
use parking_lot::Mutex;
use proto::time::LogTime;
use state_telephony::sip_calls::{self, Direction, SipCall};
use tokio::{
    sync::Notify,
    time::{Instant, sleep_until},
};

use crate::{
    refusals::{Parties, Refusal},
    service::{Phone, count_dropped},
    traces::Trace,
};

/// A caller answers within a round trip, and repeats a lost answer four times within this.
const ANSWERED_WITHIN: Duration = Duration::from_secs(10);
/// Challenges that are followed, and those of one address: a scanner must leave room for the
/// carrier's.
const CHALLENGES_MAX: usize = 256;
const CHALLENGES_OF_SOURCE_MAX: usize = 16;

/// The oldest first.
#[derive(Default)]
pub(crate) struct Challenges {
    open: Mutex<VecDeque<Challenge>>,
    added: Notify,
}

struct Challenge {
    parties: Parties,
    refusal: Refusal,
    sent_at: LogTime,
    due_at: Instant,
    /// For the call that follows, or for the refusal.
    _trace: Trace,
}

impl Challenges {
    /// Follows a challenge, in place of an earlier one of its call.
    pub(crate) fn add(&self, parties: Parties, refusal: Refusal, trace: Trace, sent_at: LogTime) {
        self.settle(&parties);
        let mut open = self.open.lock();
        let network = network_of(parties.source);
        let of_source = open.iter().filter(|it| network_of(it.parties.source) == network).count();
        if open.len() >= CHALLENGES_MAX || of_source >= CHALLENGES_OF_SOURCE_MAX {
            return count_dropped("challenge");
        }

        let due_at = Instant::now() + ANSWERED_WITHIN;
        open.push_back(Challenge { parties, refusal, sent_at, due_at, _trace: trace });
        self.added.notify_one();
    }

    /// The caller has answered, rightly or not.
    pub(crate) fn settle(&self, Parties { call_id, source, .. }: &Parties) {
        self.open
            .lock()
            .retain(|it| it.parties.call_id != *call_id || it.parties.source != *source);
    }

    /// Settles the open challenge whose call fits, and returns whether there was one.
    pub(crate) fn redeem(&self, fits: impl Fn(&Parties) -> bool) -> bool {
        let mut open = self.open.lock();
        let found = open.iter().position(|it| fits(&it.parties));
        found.and_then(|index| open.remove(index)).is_some()
    }

    async fn next_overdue(&self) -> Challenge {
        loop {
            let due_at = self.open.lock().front().map(|oldest| oldest.due_at);
            match due_at {
                Some(due_at) => sleep_until(due_at).await,
                None => self.added.notified().await,
            }

            let overdue = self.open.lock().pop_front_if(|oldest| oldest.due_at <= Instant::now());
            if let Some(overdue) = overdue {
                return overdue;
            }
        }
    }
}

/// Lists the challenges that stay unanswered as refusals.
pub(crate) async fn watch(phone: Arc<Phone>) {
    loop {
        let challenge = phone.challenges.next_overdue().await;
        if !has_call_followed(&phone, &challenge).await {
            phone.note_refusal(challenge.parties, challenge.refusal);
        }
    }
}

async fn has_call_followed(phone: &Phone, challenge: &Challenge) -> bool {
    // A late copy of a call's first INVITE is challenged again.
    if phone.traces.has_call(&challenge.parties.call_id) {
        return true;
    }

    // The answer may have gone to another node, which this one learns only from the call's row.
    let Parties { from, to, .. } = challenge.parties.clone();
    let sent_at = challenge.sent_at;
    let follows = move |call: &SipCall| {
        let is_same = call.direction == Direction::Inbound && call.from == from && call.to == to;
        is_same && call.began_at >= sent_at
    };

    let reading = phone.log.read(move |rows| {
        sip_calls::current(rows).iter().any(&follows)
            || sip_calls::ended(rows).iter().any(|ended| follows(&ended.call))
    });
    reading.await.unwrap_or(false)
}

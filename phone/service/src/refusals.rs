//! The incoming calls that this node has refused last. They stay in its memory, so that anybody who
//! can reach the port cannot write to the log.

use std::{
    collections::{HashMap, VecDeque},
    net::IpAddr,
};

use parking_lot::Mutex;
use phone_core::{call::InviteRefusal, message::Headers};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    service::{Phone, count_dropped, random_token},
    traces::Trace,
};

/// Refusals that are kept, and those of one address: a scanner must not push out the carrier's.
const REFUSALS_MAX: usize = 100;
const REFUSALS_OF_SOURCE_MAX: usize = 10;

/// Why an INVITE begins no call.
#[derive(Clone, Debug)]
pub(crate) struct Refusal {
    pub(crate) status: u16,
    /// A label of the metric.
    pub(crate) reason: &'static str,
    pub(crate) cause: String,
    pub(crate) headers: Headers,
}

impl Refusal {
    pub(crate) fn new(status: u16, reason: &'static str, cause: impl Into<String>) -> Self {
        Self { status, reason, cause: cause.into(), headers: Vec::new() }
    }
}

impl From<InviteRefusal> for Refusal {
    fn from(InviteRefusal { status, headers, cause }: InviteRefusal) -> Self {
        Self { status, reason: "invite", cause, headers }
    }
}

/// Who calls whom.
#[derive(Clone, Debug)]
pub(crate) struct Parties {
    pub(crate) from: String,
    pub(crate) to: String,
    pub(crate) source: IpAddr,
    pub(crate) call_id: String,
}

/// An incoming call that was refused before it began.
#[derive(Serialize, JsonSchema)]
pub(crate) struct RefusedSipCall {
    /// Begins with `SRF_`. Refusals with the same source, numbers and cause share it.
    id: String,
    #[serde(flatten)]
    refusal: KeptRefusal,
}

/// A refusal as nodes keep and exchange it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct KeptRefusal {
    /// When it last came, in milliseconds since 1970.
    pub(crate) at: u64,
    /// The node that refused it.
    node: u16,
    /// The address that it came from.
    source: String,
    /// The calling number.
    from: String,
    /// The called number.
    to: String,
    /// The status of the response; 0 without one.
    status: u16,
    /// `no_trunk`, `open_trunk`, `password`, `challenge`, `no_rule`, `pin`, `invite`, `limit`,
    /// `duplicate`, `unavailable` or `tls`.
    reason: String,
    /// What failed, as a sentence.
    cause: String,
    /// How often it came.
    count: u64,
}

/// The oldest first, each with the messages of its last attempt.
#[derive(Default)]
pub(crate) struct Refusals(Mutex<VecDeque<(KeptRefusal, Trace)>>);

impl Refusals {
    pub(crate) fn list(&self) -> Vec<KeptRefusal> {
        self.0.lock().iter().map(|(refusal, _)| refusal.clone()).collect()
    }

    fn add(&self, mut new: KeptRefusal, trace: Trace) {
        let mut kept = self.0.lock();
        let is_of_source = |(old, _): &(KeptRefusal, Trace)| old.source == new.source;
        let same = kept.iter().position(|(old, _)| old.kind() == new.kind());
        let is_source_full =
            kept.iter().filter(|old| is_of_source(old)).count() >= REFUSALS_OF_SOURCE_MAX;
        let oldest = if is_source_full {
            kept.iter().position(is_of_source)
        } else {
            surplus(kept.iter().map(|(old, _)| old).chain([&new]))
        };

        if let Some((old, _)) = same.and_then(|index| kept.remove(index)) {
            new.count += old.count;
        } else if let Some(index) = oldest {
            kept.remove(index);
        }
        kept.push_back((new, trace));
    }
}

/// One list of the refusals of several nodes, the newest first.
pub(crate) fn merged(mut refusals: Vec<KeptRefusal>) -> Vec<KeptRefusal> {
    refusals.sort_by_key(|refusal| refusal.at);
    while let Some(index) = surplus(refusals.iter()) {
        refusals.remove(index);
    }
    refusals.reverse();
    refusals
}

/// Which refusal a list that is too long gives up: the oldest of the most frequent reason. Scanners
/// have many addresses, but fail alike.
fn surplus<'a>(oldest_first: impl Iterator<Item = &'a KeptRefusal>) -> Option<usize> {
    let reasons: Vec<&str> = oldest_first.map(|refusal| refusal.reason.as_str()).collect();
    if reasons.len() <= REFUSALS_MAX {
        return None;
    }
    let mut counts: HashMap<&str, usize> = HashMap::new();
    for reason in &reasons {
        *counts.entry(*reason).or_default() += 1;
    }
    let most = counts.values().max();
    reasons.iter().position(|reason| counts.get(reason) == most)
}

impl KeptRefusal {
    /// What the refusals that are counted as one have in common.
    fn kind(&self) -> [&str; 4] {
        [&self.source, &self.from, &self.to, &self.cause]
    }
}

impl Phone {
    pub(crate) fn listed_refusal(&self, refusal: KeptRefusal) -> RefusedSipCall {
        RefusedSipCall { id: self.id_of_refusal(&refusal), refusal }
    }

    pub(crate) fn trace_of_refusal(&self, id: &str) -> Option<Trace> {
        let kept = self.refusals.0.lock();
        let found = kept.iter().find(|(refusal, _)| self.id_of_refusal(refusal) == id);
        found.map(|(_, trace)| trace.clone())
    }

    fn id_of_refusal(&self, refusal: &KeptRefusal) -> String {
        self.trace_id("SRF_", refusal.node, &refusal.kind())
    }

    /// Lists it only if it may be a carrier's.
    pub(crate) fn note_failed_handshake(&self, source: IpAddr, cause: &str) {
        count_dropped("handshake");
        if self.is_source_of_trunk(source) {
            let call_id = random_token();
            let parties = Parties { from: String::new(), to: String::new(), source, call_id };
            let refusal = Refusal::new(0, "tls", format!("a TLS handshake failed: {cause}"));
            self.note_refusal(parties, refusal);
        }
    }

    pub(crate) fn note_refusal(&self, parties: Parties, refusal: Refusal) {
        self.report_refusal(&parties, refusal.reason, &refusal.cause);
        let Parties { from, to, source, call_id } = parties;
        let Refusal { status, reason, cause, .. } = refusal;
        metrics::counter!("stoa_sip_calls_refused_total", "reason" => reason).increment(1);
        if self.attempts.log_lines.count(reason.to_owned()) {
            tracing::info!(%source, status, reason, cause, "call refused");
        }
        let kept = KeptRefusal {
            at: self.log.now().0,
            node: self.log.node().0,
            source: source.to_string(),
            from,
            to,
            status,
            reason: reason.to_owned(),
            cause,
            count: 1,
        };
        self.refusals.add(kept, self.traces.open(&call_id));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_handshakes_of_many_addresses_push_out_only_each_other() {
        let refusal = |at: u64| KeptRefusal {
            at,
            node: 1,
            source: format!("2001:db8::{at}"),
            from: String::new(),
            to: String::new(),
            status: 0,
            reason: if at == 0 { "password" } else { "tls" }.to_owned(),
            cause: String::new(),
            count: 1,
        };
        let listed = merged((0..300).map(refusal).collect());
        let times: Vec<u64> = listed.iter().map(|refusal| refusal.at).collect();
        assert_eq!(times, (201..300).rev().chain([0]).collect::<Vec<u64>>());
    }
}

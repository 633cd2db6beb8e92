//! The egress of a dispatch rule, which records the rooms of its calls.
//!
//! A room starts egresses on behalf of an API key, and they end with the key or the operator that
//! asked for them. So a rule keeps its maker beside its egress. Both are sealed, since the URLs of
//! streams have keys in them, and follow LiveKit's message as a field that it does not have.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use cluster_http::{Error, Provenance};
use livekit_protocol as pb;
use platform_auth::KeyGrant;
use platform_runtime::conditions::Condition;
use prost::Message as _;
use proto::id::RoomName;
use rooms_routes::EgressMaker;
use state_telephony::trunks::SipEntry;

use crate::service::Phone;

const SEALED_FOR: &str = "sip rule egress";
/// Keys, operators and rules change in several ways, of which a reload has no event.
const CHECK_EVERY: Duration = Duration::from_secs(5);

const NOT_RECORDING: Condition = Condition::new(
    "ruleNotRecording",
    "Its calls go on unrecorded. Check its outputs, and replace the whole rule with an API key that may record.",
    "/docs/reference/calls.html#how-trunks-and-rules-are-matched",
);

/// What a stored description has beyond LiveKit's message.
#[derive(Clone, prost::Message)]
pub(crate) struct Appendix {
    /// A [`RuleEgress`]; empty without one.
    #[prost(bytes = "vec", tag = "1000")]
    sealed_egress: Vec<u8>,
}

impl Appendix {
    pub(crate) fn of(entry: &SipEntry) -> Self {
        Self::decode(&*entry.description).unwrap_or_default()
    }
}

#[derive(Clone, prost::Message)]
#[prost(skip_debug)]
pub(crate) struct RuleEgress {
    #[prost(message, optional, tag = "1")]
    pub(crate) wanted: Option<pb::RoomEgress>,
    #[prost(string, tag = "2")]
    api_key: String,
    #[prost(bytes = "vec", tag = "3")]
    provenance: Vec<u8>,
}

impl Phone {
    /// The appendix of a rule that `maker` stores.
    pub(crate) fn seal_egress(
        &self,
        rule: &pb::SipDispatchRuleInfo,
        EgressMaker { api_key, provenance }: EgressMaker,
    ) -> Result<Appendix, Error> {
        let wanted = rule.room_config.as_ref().and_then(|config| config.egress.clone());
        if wanted.is_none() {
            return Ok(Appendix::default());
        }

        let egress = RuleEgress { wanted, api_key, provenance: provenance.to_bytes() };
        let sealed = self.secret.seal(SEALED_FOR, &egress.encode_to_vec());
        Ok(Appendix { sealed_egress: sealed.ok_or(Error::Internal)? })
    }

    /// `None`: the rule has no egress, or it was sealed under another `sip.secret`.
    pub(crate) fn open_egress(&self, appendix: &Appendix) -> Option<RuleEgress> {
        let opened = self.unseal(SEALED_FOR, &appendix.sealed_egress)?;
        RuleEgress::decode(&*opened).ok()
    }

    /// A call has entered a room by a rule. If its egress fails, the call goes on.
    pub(crate) fn start_egress_of_rule(&self, rule: &str, room: &RoomName) {
        let entries = self.entries.lock().clone().unwrap_or_default();
        let entry = entries.iter().find(|entry| entry.id == rule);
        let (maker, wanted) = match entry.and_then(|entry| self.egress_of(entry)) {
            None => return,
            Some(Ok(egress)) => egress,
            Some(Err(cause)) => {
                metrics::counter!("stoa_egress_automatic_refused_total").increment(1);
                // Finding: ruleNotRecording.
                tracing::warn!(rule, %room, cause, "the egress of a dispatch rule is not started");
                return;
            }
        };
        let egresses = Arc::clone(&self.node.egresses);

        let (rule, room) = (rule.to_owned(), room.clone());
        self.spawn(async move {
            match egresses.try_start("a dispatch rule", maker, room, Ok(wanted)).await {
                Ok(()) => NOT_RECORDING.clear(&rule),
                Err(cause) => NOT_RECORDING.occurred(&rule, not_recording(&rule, &cause)),
            }
        });
    }

    /// The egress of a rule that has one, or why no call can start it.
    pub(crate) fn egress_of(
        &self,
        rule: &SipEntry,
    ) -> Option<Result<(EgressMaker, pb::RoomEgress), String>> {
        let appendix = Some(Appendix::of(rule)).filter(|it| !it.sealed_egress.is_empty())?;
        let opened = self.open_egress(&appendix).and_then(|egress| {
            Some((Provenance::from_bytes(&egress.provenance)?, egress.api_key, egress.wanted?))
        });
        let Some((provenance, api_key, wanted)) = opened else {
            return Some(Err("it was stored under another sip.secret".to_owned()));
        };

        Some(if self.node.api.keys.require_grant(&api_key, KeyGrant::RoomRecord).is_err() {
            Err(format!("the API key {api_key}, which stored it, is gone or lacks roomRecord"))
        } else if provenance.has_ended(&self.log.state()) {
            Err("the operator who stored it was removed, disabled or demoted".to_owned())
        } else {
            Ok((EgressMaker { api_key, provenance }, wanted))
        })
    }

    /// Tells operators of rules that cannot record, before a call goes unrecorded.
    pub(crate) async fn keep_checking_egresses(&self) {
        let mut reported = BTreeSet::new();
        loop {
            tokio::time::sleep(CHECK_EVERY).await;
            let entries = self.entries.lock().clone().unwrap_or_default();
            let applications = self.log.state().applications.clone();

            let mut mended: BTreeSet<String> = std::mem::take(&mut reported);
            // A suspended application gets no calls.
            for rule in entries.iter().filter(|entry| !applications.is_shut_out(&entry.id)) {
                if let Some(Err(cause)) = self.egress_of(rule) {
                    NOT_RECORDING.raise(&rule.id, not_recording(&rule.id, &cause));
                    mended.remove(&rule.id);
                    reported.insert(rule.id.clone());
                }
            }
            for rule in mended {
                NOT_RECORDING.clear(&rule);
            }
        }
    }
}

fn not_recording(rule: &str, cause: &str) -> String {
    format!("The dispatch rule {rule} does not record: {cause}")
}

//! What the health says about calls that fail.
//!
//! Scanners call every SIP port, so a refusal counts only if it has the marks of a trunk's carrier.
//! A line may have few calls, so failures are counted in a row, and not over a time.

use std::collections::HashMap;

use cluster_http::Error;
use parking_lot::Mutex;
use platform_runtime::conditions::{Condition, MINUTE};
use proto::{error::ErrorCode, room::LeaveReason};
use state_telephony::{
    sip_calls::{SipCallCommand, SipCalls},
    trunks::{IncomingCall, Scope, SipEntry, TrunkMismatch},
};

use crate::{refusals::Parties, screening::incoming, service::Phone};

const FAILURES_IN_A_ROW: u32 = 3;
/// Scanners guess shorter numbers, such as the extension 100.
const PUBLIC_DIGITS_MIN: usize = 7;

const TRUNK_FAILING: Condition = Condition::new(
    "trunkFailing",
    "Check the trunk's address and password, and the account at the carrier.",
    "/docs/calls/dial-out.html#if-it-does-not-work",
)
.after(MINUTE);

const INBOUND_FAILING: Condition = Condition::new(
    "inboundCallsFailing",
    "The console's tab Telephone lists the calls. Allow a new address only if your carrier names it.",
    "/docs/calls/telephone.html#see-why-a-call-was-refused",
);

const LIMIT_REACHED: Condition = Condition::new(
    "callLimitReached",
    "If the calls are yours, raise that limit on every node, and reload.",
    "/docs/calls/dial-out.html#limit-the-cost-of-outbound-calls",
)
.brief();

const PINS_LOCKED: Condition = Condition::new(
    "pinsLocked",
    "Somebody may be guessing PINs under many numbers. Ask your carrier to block those calls.",
    "/docs/calls/telephone.html#ask-callers-for-a-pin",
);

/// The inbound calls that have failed in a row, by the id of their trunk or rule.
#[derive(Default)]
pub(crate) struct InboundFailures(Mutex<HashMap<String, u32>>);

impl InboundFailures {
    /// Counts a call that has failed.
    pub(crate) fn add(&self, id: &str, cause: &str) {
        let mut counts = self.0.lock();
        let count = counts.entry(id.to_owned()).or_default();
        *count = count.saturating_add(1);
        if *count >= FAILURES_IN_A_ROW {
            let text = format_args!("The last {count} inbound calls of {id} have failed: {cause}");
            INBOUND_FAILING.occurred(id, text);
        }
    }

    /// A call has succeeded.
    pub(crate) fn clear(&self, id: &str) {
        self.0.lock().remove(id);
        INBOUND_FAILING.clear(id);
    }

    /// Forgets the trunks and rules that are gone, so that `entries` bound the counts.
    pub(crate) fn retain(&self, entries: &[SipEntry]) {
        self.0.lock().retain(|id, _| {
            let exists = entries.iter().any(|entry| entry.id == *id);
            if !exists {
                INBOUND_FAILING.clear(id);
            }
            exists
        });
    }
}

impl Phone {
    /// Counts a refusal against its trunk, if it shows a fault of the setup.
    pub(crate) fn report_refusal(&self, parties: &Parties, reason: &str, cause: &str) {
        let Some(entries) = self.entries.lock().clone() else { return };
        let Some((trunk, mismatch)) = intended_trunk(&entries, &incoming(parties)) else { return };
        let is_fault = match reason {
            // `allowed_numbers` and a suspended application refuse on purpose.
            "no_trunk" => matches!(mismatch, Some(TrunkMismatch::Called | TrunkMismatch::Source)),
            "challenge" | "invite" | "no_rule" | "open_trunk" | "password" => true,
            _ => false,
        };
        if is_fault {
            self.inbound_failures.add(trunk, &format!("{cause} (from {})", parties.source));
        }
    }

    /// Counts a wrong PIN, and reports a trunk that it locks.
    pub(crate) fn note_wrong_pin(&self, trunk: &str, caller: &str) {
        self.attempts.count_wrong_pin(trunk, caller);
        if self.attempts.are_pins_locked(trunk) {
            let text = "has had too many wrong PINs, and refuses all PINs for up to ten minutes";
            PINS_LOCKED.occurred(trunk, format_args!("The trunk {trunk} {text}"));
        }
    }

    /// Ends the finding of a limit when a reload changes the limits.
    pub(crate) async fn follow_limits(&self) {
        let mut reloaded = self.node.reloaded.subscribe();
        let mut limits = self.limits();
        while reloaded.changed().await.is_ok() {
            if std::mem::replace(&mut limits, self.limits()) != limits {
                LIMIT_REACHED.clear("");
            }
        }
    }

    /// Submits a command that the cluster's limits on calls may refuse.
    pub(crate) async fn submit_within_limits(&self, command: &SipCallCommand) -> Result<(), Error> {
        self.node.api.submit::<SipCalls>(command).await.map(drop).inspect_err(|error| {
            if error.code() == ErrorCode::SipLimitReached {
                LIMIT_REACHED.occurred("", format_args!("Calls or transfers are refused: {error}"));
            }
        })
    }
}

/// Takes the end of an outbound call. That the callee is busy shows that the trunk works.
pub(crate) fn report_trunk(trunk: &str, reason: LeaveReason, cause: &str) {
    if reason == LeaveReason::SipTrunkFailure && !trunk.is_empty() {
        TRUNK_FAILING
            .occurred(trunk, format_args!("Calls through the trunk {trunk} keep failing: {cause}"));
    } else {
        TRUNK_FAILING.clear(trunk);
    }
}

/// The inbound trunk that lists a call's public number, or else its source, and why that trunk does
/// not take it. `None`: the caller is unknown.
fn intended_trunk<'a>(
    entries: &'a [SipEntry],
    call: &IncomingCall,
) -> Option<(&'a str, Option<TrunkMismatch>)> {
    let is_public =
        call.called.as_str().bytes().filter(u8::is_ascii_digit).count() >= PUBLIC_DIGITS_MIN;
    let candidates = entries.iter().filter_map(|entry| {
        let Scope::InboundTrunk(scope) = &entry.scope else { return None };
        let has_number = scope.called.contains(&call.called);
        let has_source =
            scope.networks.iter().any(|it| !it.is_everything() && it.contains(call.source));
        let mismatch = scope.mismatch(call);
        let nearness = (mismatch.is_none(), has_number, has_source);
        (has_source || (has_number && is_public)).then_some((nearness, entry.id.as_str(), mismatch))
    });
    candidates.max_by_key(|(nearness, ..)| *nearness).map(|(_, id, mismatch)| (id, mismatch))
}

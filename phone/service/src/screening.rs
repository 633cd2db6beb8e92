//! Which INVITEs begin a call. Until one has a trunk, its password and a rule, it costs no entry of
//! the log, no port and no task.

use std::{net::IpAddr, sync::Arc};

use cluster_http::rate_limit::network_of;
use livekit_protocol::{self as pb, sip_dispatch_rule::Rule};
use phone_core::{
    address::Uri,
    digest::{self, Credentials, DigestHeader},
    flow::Flow,
    message::Message,
};
use platform_auth::guessing::Weakness;
use state_telephony::trunks::{
    InboundScope, IncomingCall, Network, PhoneNumber, PinDigest, Scope, SipEntry, TrunkMismatch,
    application_of_number, best_trunk, matching_rules,
};

use crate::{
    inbound,
    refusals::{Parties, Refusal},
    service::Phone,
};

/// Of a number or user name, as it goes into the names of participants and rooms.
const USER_CHARS_MAX: usize = 64;
/// The trunks that a refusal explains.
const EXPLAINED_MAX: usize = 3;
const NONCE_LASTS_S: u64 = 60;
const DEFAULT_REALM: &str = "stoa";

/// Dispatch rules with the digests of their PINs.
type FittingRules = Vec<(Option<PinDigest>, SipEntry)>;

/// A call that may begin.
pub(crate) struct Screened {
    pub(crate) parties: Parties,
    pub(crate) trunk: pb::SipInboundTrunkInfo,
    /// The rules that fit, the best first. If that has a PIN, the caller's PIN chooses.
    pub(crate) rules: FittingRules,
    /// The number is one of meetings, so the caller is asked for a PIN whatever the rules say.
    pub(crate) is_for_meetings: bool,
}

impl Screened {
    /// The rule that takes the call, unless a PIN chooses.
    pub(crate) fn rule_without_pin(&self) -> Option<&SipEntry> {
        let (pin, entry) = self.rules.first()?;
        (pin.is_none() && !self.is_for_meetings).then_some(entry)
    }
}

impl Phone {
    /// Returns whether a call has begun.
    pub(crate) fn on_invite(self: &Arc<Self>, invite: &Message, flow: &Flow, tag: String) -> bool {
        let parties = parties_of(invite, flow);
        let begun = self.screen(invite, parties.clone()).and_then(|screened| {
            let _trace = self.traces.open_with(invite, flow);
            self.challenges.settle(&parties);
            let trunk = screened.trunk.sip_trunk_id.clone();
            inbound::begin(self, screened, invite, flow, tag)?;
            self.inbound_failures.clear(&trunk);
            Ok(())
        });
        let Err(refusal) = begun else { return true };
        self.refuse_invite(invite, flow, refusal);
        false
    }

    pub(crate) fn refuse_invite(self: &Arc<Self>, invite: &Message, flow: &Flow, refusal: Refusal) {
        if self.may_respond(flow) {
            let parties = parties_of(invite, flow);
            let trace = self.traces.open_with(invite, flow);
            self.respond(invite, flow, refusal.status, &refusal.headers);
            if refusal.status == 407 {
                self.challenges.add(parties, refusal, trace, self.log.now());
            } else {
                self.challenges.settle(&parties);
                self.note_refusal(parties, refusal);
            }
        }
    }

    fn screen(&self, invite: &Message, mut parties: Parties) -> Result<Screened, Refusal> {
        let entries =
            self.entries.lock().clone().filter(|_| self.is_serving() && self.log.has_leader());
        let entries = entries.ok_or_else(|| {
            Refusal::new(503, "unavailable", "the node is starting or stopping, or has no leader")
        })?;

        // A forwarded call has the number that was dialled in `To`, and ours in its first line.
        let forwarded =
            Parties { to: user_of(Uri::parse(invite.request_uri())), ..parties.clone() };
        let claim = self.claim_on(&entries, &forwarded);
        // One application may have forwarded its number to that of another.
        let owner = |parties| application_of_number(&entries, &incoming(parties).called);
        let changes_hands =
            matches!(claim, Some((true, _) | (_, true))) && owner(&forwarded) != owner(&parties);
        if changes_hands || claim > self.claim_on(&entries, &parties) {
            parties = forwarded;
        }
        let call = incoming(&parties);
        let entry = best_trunk(&entries, &call)
            .ok_or_else(|| Refusal::new(403, "no_trunk", explain(&entries, &call)))?;
        let id = &entry.id;
        if self.is_of_former_application(id) {
            return Err(Refusal::new(
                403,
                "no_trunk",
                format!("the application of {id} was removed"),
            ));
        }
        let (trunk, is_readable) = self.describe::<pb::SipInboundTrunkInfo>(entry);
        if !is_readable {
            let cause = format!(
                "the password of {id} was set under another sip.secret or ended by a restore; \
                 set it again"
            );
            return Err(Refusal::new(503, "password", cause));
        }
        if is_open(&trunk) && !self.config.open_trunks {
            let cause = format!(
                "{id} has neither allowed_addresses nor a good password, and sip.open_trunks is off"
            );
            return Err(Refusal::new(403, "open_trunk", cause));
        }
        if !trunk.auth_password.is_empty() {
            self.authenticate(invite, &trunk, &parties)?;
        }

        let rules = self.fitting_rules(&entries, entry, &call);
        let is_for_meetings = self.config.is_meeting_number(&call.called);
        if rules.is_empty() && !is_for_meetings {
            let cause = match matching_rules(&entries, id, &call).first() {
                Some((unsafe_rule, _)) => format!(
                    "{} would let callers dial any room; give it a room_prefix, or list numbers in \
                     it or in {id}",
                    unsafe_rule.id
                ),
                None => explain_rules(&entries, id, &call),
            };
            return Err(Refusal::new(404, "no_rule", cause));
        }
        let needs_pin = is_for_meetings || rules.first().is_some_and(|(pin, _)| pin.is_some());
        if needs_pin && !self.attempts.may_try_pin(id, &parties.from) {
            let cause = format!("too many wrong PINs were entered at {id}");
            return Err(Refusal::new(403, "pin", cause));
        }
        Ok(Screened { parties, trunk, rules, is_for_meetings })
    }

    /// The rules that fit a call by now, for one that has waited. `None`: its trunk has been
    /// deleted, or has stopped taking it.
    pub(crate) fn present_rules(&self, screened: &Screened) -> Option<FittingRules> {
        let entries = self.entries.lock().clone()?;
        let call = incoming(&screened.parties);
        let trunk = entries.iter().find(|entry| entry.id == screened.trunk.sip_trunk_id)?;
        matches!(&trunk.scope, Scope::InboundTrunk(scope) if scope.mismatch(&call).is_none())
            .then(|| self.fitting_rules(&entries, trunk, &call))
    }

    /// The rules that may take a call, the best first. A rule that names the room after the called
    /// number alone takes only listed numbers: the caller writes that number, and could write the
    /// name of any room.
    fn fitting_rules(
        &self,
        entries: &[SipEntry],
        trunk: &SipEntry,
        call: &IncomingCall,
    ) -> FittingRules {
        let mut rules = matching_rules(entries, &trunk.id, call);
        rules.retain(|(entry, rule)| {
            lists_numbers(trunk)
                || !rule.called.is_empty()
                || !is_callee_rule_without_prefix(&self.describe(entry).0)
        });
        rules.into_iter().map(|(entry, rule)| (rule.pin, entry.clone())).collect()
    }

    /// Whether some inbound trunk takes calls from this address.
    pub(crate) fn is_source_of_trunk(&self, source: IpAddr) -> bool {
        let Some(entries) = self.entries.lock().clone() else { return false };
        entries.iter().any(|entry| match &entry.scope {
            Scope::InboundTrunk(InboundScope { networks, .. }) => {
                networks.is_empty() || networks.iter().any(|network| network.contains(source))
            }
            Scope::OutboundTrunk | Scope::Rule(_) => false,
        })
    }

    fn is_of_former_application(&self, trunk: &str) -> bool {
        let has_key = |key: &str| self.node.api.keys.contains(key);
        self.log.state().applications.owner(trunk).is_some_and(|owner| owner.has_ended(has_key))
    }

    /// How surely the called number is ours: whether its trunk lists it, and whether a rule or the
    /// meetings do. `None`: no trunk takes the call, and the number is no application's.
    fn claim_on(&self, entries: &[SipEntry], parties: &Parties) -> Option<(bool, bool)> {
        let call = incoming(parties);
        let Some(trunk) = best_trunk(entries, &call) else {
            return application_of_number(entries, &call.called).map(|_| (true, false));
        };
        let is_of_trunk = lists_numbers(trunk);
        let rules = matching_rules(entries, &trunk.id, &call);
        let is_of_rule = rules.iter().any(|(_, rule)| !rule.called.is_empty());
        Some((is_of_trunk, is_of_rule || self.config.is_meeting_number(&call.called)))
    }

    fn authenticate(
        &self,
        invite: &Message,
        trunk: &pb::SipInboundTrunkInfo,
        parties: &Parties,
    ) -> Result<(), Refusal> {
        let now_s = self.log.now().as_secs();
        let id = &trunk.sip_trunk_id;
        let realm = if trunk.auth_realm.is_empty() { DEFAULT_REALM } else { &trunk.auth_realm };
        let challenge = |is_stale: bool| {
            let is_answer =
                DigestHeader::of_request(invite).any(|it| it.get("realm") == Some(realm));
            let cause = cause_if_unanswered(id, is_answer && !is_stale);
            let value = digest::challenge(realm, &self.nonce(parties, now_s), is_stale);
            Refusal {
                headers: vec![("Proxy-Authenticate".to_owned(), value)],
                ..Refusal::new(407, "challenge", cause)
            }
        };
        let ours = DigestHeader::of_request(invite).find_map(|response| {
            let nonce = response.get("nonce")?;
            let made_s: u64 = nonce.split_once('.')?.0.parse().ok()?;
            self.is_nonce_for(parties, nonce, made_s).then_some((response, made_s))
        });
        let (response, made_s) = ours.ok_or_else(|| challenge(false))?;
        if now_s.abs_diff(made_s) > NONCE_LASTS_S {
            return Err(challenge(true));
        }

        // The nonce proves the address, so nobody can use up another's attempts.
        let key = format!("{} {id}", network_of(parties.source));
        if self.attempts.wrong_passwords.is_exhausted(&key) {
            return Err(Refusal::new(
                403,
                "password",
                format!("this address has sent {id} too many wrong passwords"),
            ));
        }
        let credentials = Credentials {
            username: trunk.auth_username.clone(),
            password: trunk.auth_password.clone(),
        };
        if response.proves(&credentials, "INVITE") {
            return Ok(());
        }
        self.attempts.wrong_passwords.count(key);
        let field = if response.get("username") == Some(&credentials.username) {
            "auth_password"
        } else {
            "auth_username"
        };
        Err(Refusal::new(403, "password", format!("the caller does not have the {field} of {id}")))
    }

    /// Some carriers answer under a new `Call-ID`. That holds once, at the challenging node.
    fn is_nonce_for(&self, parties: &Parties, nonce: &str, made_s: u64) -> bool {
        let was_sent_to = |challenged: &Parties| {
            challenged.source == parties.source
                && challenged.from == parties.from
                && nonce == self.nonce(challenged, made_s)
        };
        was_sent_to(parties) || self.challenges.redeem(was_sent_to)
    }

    /// Holds for one call from one address, so a response that was overheard begins no other.
    fn nonce(&self, Parties { source, call_id, .. }: &Parties, made_s: u64) -> String {
        let bound = format!("{made_s} {source} {call_id}");
        let mac = self.secret.mac("sip nonce", &[bound.as_bytes()]);
        format!("{made_s}.{}", hex::encode(mac.get(..16).unwrap_or_default()))
    }
}

/// `is_misplaced`: the INVITE has the answer to a challenge that was not made for it.
fn cause_if_unanswered(trunk: &str, is_misplaced: bool) -> String {
    let fault = if is_misplaced {
        "sends it for the challenge of another call or address"
    } else {
        "never sent it"
    };
    format!(
        "{trunk} asks for a password, and the caller {fault}; if the carrier cannot answer \
         challenges, give the trunk allowed_addresses and no password"
    )
}

fn lists_numbers(trunk: &SipEntry) -> bool {
    matches!(&trunk.scope, Scope::InboundTrunk(scope) if !scope.called.is_empty())
}

fn is_callee_rule_without_prefix(info: &pb::SipDispatchRuleInfo) -> bool {
    let rule = info.rule.as_ref().and_then(|rule| rule.rule.as_ref());
    matches!(rule, Some(Rule::DispatchRuleCallee(callee)) if callee.room_prefix.is_empty())
}

fn parties_of(invite: &Message, flow: &Flow) -> Parties {
    let user_in = |header| user_of(invite.header(header).and_then(Uri::in_header));
    Parties {
        from: user_in("From"),
        to: user_in("To"),
        source: flow.peer.ip(),
        call_id: invite.call_id().to_owned(),
    }
}

/// The user of a URI, with only such characters as mean nothing special in the name of a room.
fn user_of(uri: Option<Uri>) -> String {
    let user = uri.map(|uri| uri.user).unwrap_or_default();
    let plain = user.chars().filter(|c| c.is_ascii_alphanumeric() || "+-_.*#".contains(*c));
    plain.take(USER_CHARS_MAX).collect()
}

pub(crate) fn incoming(Parties { from, to, source, .. }: &Parties) -> IncomingCall {
    IncomingCall { called: PhoneNumber::new(to), caller: PhoneNumber::new(from), source: *source }
}

/// Says for the trunks that come nearest which of their conditions a call fails.
fn explain(entries: &[SipEntry], call: &IncomingCall) -> String {
    let mismatches = entries.iter().filter_map(|entry| match &entry.scope {
        Scope::InboundTrunk(scope) => Some((scope.mismatch(call)?, &entry.id)),
        Scope::OutboundTrunk | Scope::Rule(_) => None,
    });
    let Some(nearest) = mismatches.clone().map(|(mismatch, _)| mismatch).max() else {
        return "there is no inbound trunk".to_owned();
    };

    let condition = match nearest {
        TrunkMismatch::Source => "the source is not in the allowed_addresses",
        TrunkMismatch::Caller => "the calling number is not in the allowed_numbers",
        TrunkMismatch::Called => "the called number is not in the numbers",
    };
    let trunks = mismatches.filter(|(mismatch, _)| *mismatch == nearest);
    let ids: Vec<&str> = trunks.map(|(_, id)| id.as_str()).collect();
    let named = ids.get(..EXPLAINED_MAX).unwrap_or(&ids).join(" or ");
    let others = if ids.len() > EXPLAINED_MAX { " or any other trunk" } else { "" };
    format!("{condition} of {named}{others}")
}

/// Names a rule that would take the call if it listed one more number.
fn explain_rules(entries: &[SipEntry], trunk: &str, call: &IncomingCall) -> String {
    let near_miss = |entry: &SipEntry| {
        let Scope::Rule(rule) = &entry.scope else { return None };
        let takes = |called: &PhoneNumber, caller: &PhoneNumber| {
            let other = IncomingCall {
                called: called.clone(),
                caller: caller.clone(),
                source: call.source,
            };
            !matching_rules(std::slice::from_ref(entry), trunk, &other).is_empty()
        };
        let condition = if rule.callers.first().is_some_and(|caller| takes(&call.called, caller)) {
            "the calling number is not in the inbound_numbers"
        } else if rule.called.first().is_some_and(|called| takes(called, &call.caller)) {
            "the called number is not in the numbers"
        } else {
            return None;
        };
        Some(format!("; {condition} of {}", entry.id))
    };
    let detail = entries.iter().find_map(near_miss).unwrap_or_default();
    format!("{trunk} takes the call, but no dispatch rule does{detail}")
}

/// Scanners try all shorter passwords.
const PASSWORD_BYTES_MIN: usize = 8;

/// Whether a trunk takes the calls of anybody who reaches the port and can guess.
pub(crate) fn is_open(trunk: &pb::SipInboundTrunkInfo) -> bool {
    let mut networks = trunk.allowed_addresses.iter().filter_map(|written| Network::parse(written));
    let password = &trunk.auth_password;
    (Weakness::of(password, PASSWORD_BYTES_MIN).is_some() || *password == trunk.auth_username)
        && (trunk.allowed_addresses.is_empty() || networks.any(|it| it.is_everything()))
}

#[cfg(test)]
mod tests {
    use state_telephony::trunks::RuleScope;

    use super::*;

    #[test]
    fn a_trunk_without_addresses_is_open_if_its_password_can_be_guessed() {
        let trunk = |password: &str, addresses: &[&str]| pb::SipInboundTrunkInfo {
            auth_username: "reception".to_owned(),
            auth_password: password.to_owned(),
            allowed_addresses: addresses.iter().map(|&address| address.to_owned()).collect(),
            ..pb::SipInboundTrunkInfo::default()
        };
        for password in ["", "k3Zq8Lw", "reception", "password", "12345678", "00000000"] {
            assert!(is_open(&trunk(password, &[])), "{password}");
            assert!(is_open(&trunk(password, &["0.0.0.0/0"])), "{password}");
            assert!(!is_open(&trunk(password, &["203.0.113.0/24"])), "{password}");
        }
        assert!(!is_open(&trunk("k3Zq8Lw0", &[])));
    }

    #[test]
    fn a_refusal_names_only_what_comes_nearest() {
        let only = |number: &str| [PhoneNumber::new(number)].into();
        let entry = |id: &str, scope| SipEntry {
            id: id.to_owned(),
            revision: 0,
            scope,
            description: Vec::new(),
            sealed: Vec::new(),
        };
        let trunk = |called, callers| InboundScope { called, callers, ..InboundScope::default() };
        let rule = |trunk: &str| RuleScope {
            trunks: [trunk.to_owned()].into(),
            callers: only("100"),
            ..RuleScope::default()
        };
        let entries = [
            entry("ST_far", Scope::InboundTrunk(trunk(only("300"), only("100")))),
            entry("ST_near", Scope::InboundTrunk(trunk(only("100"), only("100")))),
            entry("SDR_far", Scope::Rule(rule("ST_far"))),
            entry("SDR_near", Scope::Rule(rule("ST_near"))),
        ];
        let call = IncomingCall {
            called: PhoneNumber::new("100"),
            caller: PhoneNumber::new("200"),
            source: [192, 0, 2, 2].into(),
        };

        assert_eq!(
            explain(&entries, &call),
            "the calling number is not in the allowed_numbers of ST_near"
        );
        let cause = explain_rules(&entries, "ST_near", &call);
        assert!(cause.ends_with("is not in the inbound_numbers of SDR_near"), "{cause}");
    }
}

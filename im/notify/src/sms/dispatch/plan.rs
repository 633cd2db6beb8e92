//! What the holder does with the queue now.
//!
//! It claims only what a carrier can take within about a second, because a claimed notice is not
//! sent again if the holder dies.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use proto::{store::View, time::LogTime};
use state_chat::sms::{
    AttemptId, Cause, Claim, Decision, Fallback, Kind, Message, carriers, messages, queue,
};

use super::Now;
use crate::{
    carriers::{Carrier, Submission},
    sms::{
        keys::Content,
        number::PhoneNumber,
        routing::{self, Route},
        setup::Setup,
        stored_number,
    },
};

/// Most entries of one lane that are looked at, and most decisions of one command.
const LANE_ENTRIES_MAX: usize = 64;
const DECISIONS_MAX: usize = 256;
/// How long a submission waits for its link before another carrier gets it.
const CODE_PATIENCE: Duration = Duration::from_secs(5);
const PATIENCE: Duration = Duration::from_secs(30);

/// By carrier.
pub(super) type Loads = BTreeMap<String, Load>;

/// What is under way to a carrier.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Load {
    messages: u32,
    parts: u32,
    /// Its link is down, and will come up by itself.
    pub(super) is_down: bool,
}

impl Load {
    pub(super) fn add(&mut self, parts: u8) {
        (self.messages, self.parts) = (self.messages + 1, self.parts + u32::from(parts));
    }

    pub(super) fn remove(&mut self, parts: u8) {
        self.messages = self.messages.saturating_sub(1);
        self.parts = self.parts.saturating_sub(parts.into());
    }

    /// Codes have twice the room, so that a campaign never keeps them out.
    fn has_room(self, carrier: &Carrier, kind: Kind) -> bool {
        let (config, factor) = (carrier.config(), if kind == Kind::Code { 2 } else { 1 });
        self.messages < 2 * factor * u32::from(config.window) && self.parts < factor * config.rate
    }
}

/// A message for a link, if its claim is granted.
pub(super) struct Outgoing {
    pub(super) attempt: AttemptId,
    pub(super) carrier: String,
    pub(super) parts: u8,
    pub(super) submission: Submission,
}

#[derive(Default)]
pub(super) struct Plan {
    pub(super) steps: Vec<(Decision, Option<Outgoing>)>,
    /// When time alone makes more due.
    pub(super) due_at: Option<LogTime>,
}

pub(super) fn plan(rows: &dyn View, now: Now, setup: &Setup, loads: Loads) -> Plan {
    let mut planner = Planner { rows, now, setup, loads };
    let (mut plan, mut held_lanes) = (Plan::default(), BTreeSet::new());
    for entry in queue::fronts(rows, LANE_ENTRIES_MAX) {
        let lane = (entry.category, entry.country);
        if held_lanes.contains(&lane) || plan.steps.len() == DECISIONS_MAX {
            continue;
        }
        let due_at = planner.due_at(entry);
        if now.log < due_at {
            plan.due_at = Some(plan.due_at.map_or(due_at, |earliest| earliest.min(due_at)));
            held_lanes.insert(lane);
        } else if let Some(message) = messages::get(rows, entry.id) {
            match planner.decide(&message) {
                Some(step) => plan.steps.push(step),
                // A test of one carrier does not hold up the traffic of others.
                None if message.carrier.is_some() => {}
                None => _ = held_lanes.insert(lane),
            }
        }
    }
    plan
}

struct Planner<'a> {
    rows: &'a dyn View,
    now: Now,
    setup: &'a Setup,
    loads: Loads,
}

impl<'a> Planner<'a> {
    fn due_at(&self, entry: queue::Entry) -> LogTime {
        let Now { log, wall } = self.now;
        if entry.category.kind != Kind::Marketing || log < entry.due_at {
            return entry.due_at;
        }
        log + self.setup.marketing_hours.next_opening(entry.country, wall).since(wall)
    }

    /// `None` if the message must wait for a carrier.
    fn decide(&mut self, message: &Message) -> Option<(Decision, Option<Outgoing>)> {
        let give_up = |cause| Some((Decision::GiveUp(message.id, cause), None));
        let order = self.order(message);
        let Some((route, fallback)) = routing::choose(&order, &message.attempts) else {
            return give_up(if order.is_empty() { Cause::NoCarrier } else { Cause::Rejected });
        };
        // One attempt records why a message waits; more would only fill the log.
        let is_hopeless = order.iter().all(|route| self.load(route).is_down);
        if is_hopeless && !message.attempts.is_empty()
            || !self.has_room(route, message.category.kind)
        {
            return None;
        }
        let Some(content) = self.setup.keys.open(&message.sealed) else {
            return give_up(Cause::Unreadable);
        };
        if message.category.kind != Kind::Code && self.has_opted_out(&content.to) {
            return give_up(Cause::OptedOut);
        }
        if message.category.is_call() && !self.is_callable(&content.to) {
            return give_up(Cause::InvalidNumber);
        }
        let claim = self.claim(message, route, fallback, &content.text);
        self.loads.entry(route.carrier.clone()).or_default().add(claim.billed_parts);
        let outgoing = outgoing(&claim, message.category.kind, content);
        Some((Decision::Claim(claim), Some(outgoing)))
    }

    /// The log checks only the spelling that a message was queued under.
    fn has_opted_out(&self, e164: &str) -> bool {
        let spellings = |number| stored_number::opted_out(self.rows, &self.setup.keys, &number);
        PhoneNumber::from_stored(e164).is_some_and(|number| !spellings(number).is_empty())
    }

    /// A reload may have blocked the number since its call was queued.
    fn is_callable(&self, e164: &str) -> bool {
        let number = PhoneNumber::from_call(e164);
        number.is_some_and(|number| self.setup.voice.check_callable(&number).is_ok())
    }

    fn order(&self, message: &Message) -> Vec<&'a Route> {
        let (setup, country) = (self.setup, message.to.country);
        let is_demoted = |name: &str| carriers::is_demoted(self.rows, self.now.log, name, country);
        let mut order = routing::order(&setup.routes, country, message.category, is_demoted);
        let is_enabled = setup.countries.as_ref().is_none_or(|enabled| enabled.contains(&country));
        order.retain(|it| {
            is_enabled && message.carrier.as_ref().is_none_or(|only| *only == it.carrier)
        });
        order
    }

    fn load(&self, route: &Route) -> Load {
        self.loads.get(&route.carrier).copied().unwrap_or_default()
    }

    fn has_room(&self, route: &Route, kind: Kind) -> bool {
        self.setup.carrier(&route.carrier).is_none_or(|it| self.load(route).has_room(it, kind))
    }

    fn claim(&self, message: &Message, route: &Route, fallback: Fallback, text: &str) -> Claim {
        let (billed_parts, charge) = self.setup.price(route, message.to.country, text);
        Claim {
            attempt: message.next_attempt(),
            carrier: route.carrier.clone(),
            billed_parts,
            charge,
            has_receipts: self.setup.carrier(&route.carrier).is_none_or(Carrier::sends_receipts),
            fallback,
            resend_after: self.setup.codes.fallback_after,
        }
    }
}

fn outgoing(claim: &Claim, kind: Kind, mut content: Content) -> Outgoing {
    let submission = Submission {
        id: claim.attempt.to_string(),
        to: content.to,
        from: String::new(),
        text: content.text,
        language: content.language,
        template: content.carrier_ids.remove(&claim.carrier).unwrap_or_default(),
        signature: content.signature,
        parameters: content.parameters,
        patience: if kind == Kind::Code { CODE_PATIENCE } else { PATIENCE },
    };
    let (attempt, carrier, parts) = (claim.attempt, claim.carrier.clone(), claim.billed_parts);
    Outgoing { attempt, carrier, parts, submission }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use proto::{
        level::Level,
        store::{self, Memory},
        time::LogTime,
    };
    use serde_json::json;
    use state_chat::sms::{
        Category, Cause, Decision, Kind, MessageId, Sms, SmsCommand, queue::Batch,
    };
    use state_machine::Machine;
    use state_registry::DOMAINS;

    use super::{Loads, Now, plan};
    use crate::sms::{
        draft::Draft,
        number::PhoneNumber,
        setup::{Setup, tests::setup},
    };

    /// Nine in the morning in Germany.
    const MORNING: LogTime = LogTime(1_800_000_000_000);
    const GERMAN: &str = "+4915112345678";

    fn queued(setup: &Setup, messages: &[(Kind, &str, usize)]) -> Memory {
        let copies = |(kind, to, count): &(Kind, &str, usize)| {
            let to = PhoneNumber::parse(to).unwrap();
            vec![
                Draft::plain(Category::sms(*kind), "Hello".into())
                    .address(setup, &to, MORNING)
                    .unwrap();
                *count
            ]
        };
        let messages = messages.iter().flat_map(copies).collect();
        let batch =
            Batch { key: None, messages, repeat_after: Duration::ZERO, code_windows: Vec::new() };
        let command = state_machine::encode::<Sms>(&SmsCommand::Send(batch)).unwrap();
        let (mut rows, mut changes) = (Memory::default(), store::Batch::new());
        Machine::new(DOMAINS).apply(&rows, MORNING, Level::MAX, &command, &mut changes).unwrap();
        rows.write(changes);
        rows
    }

    fn at(time: LogTime) -> Now {
        Now { log: time, wall: time }
    }

    /// The carrier of each claim.
    fn claims(rows: &Memory, now: LogTime, setup: &Setup, loads: Loads) -> String {
        let steps = plan(rows, at(now), setup, loads).steps.into_iter();
        steps.filter_map(|(_, outgoing)| Some(outgoing?.carrier)).collect()
    }

    #[test]
    fn a_busy_carrier_keeps_room_for_codes_and_holds_up_no_other() {
        let routes = json!([{ "carrier": "b", "countries": ["US"], "priority": -1 }]);
        let setup = setup(&json!({ "routes": routes }));
        let campaign = [(Kind::Notice, GERMAN, 100), (Kind::Notice, "+12025550143", 1)];
        let rows = queued(&setup, &campaign);
        assert_eq!(claims(&rows, MORNING, &setup, Loads::new()), "a".repeat(20) + "b");

        let mut loads = Loads::new();
        (0..20).for_each(|_| loads.entry("a".into()).or_default().add(1));
        let rows = queued(&setup, &[(Kind::Notice, GERMAN, 5), (Kind::Code, GERMAN, 1)]);
        assert_eq!(claims(&rows, MORNING, &setup, loads), "a");
    }

    #[test]
    fn marketing_that_has_not_left_by_the_evening_waits_for_the_morning() {
        let setup = setup(&json!({}));
        let rows = queued(&setup, &[(Kind::Marketing, GERMAN, 1)]);
        let [evening, next_morning] = [11, 24].map(|hours| MORNING + Duration::from_hours(hours));
        assert_eq!(claims(&rows, evening, &setup, Loads::new()), "");
        assert_eq!(plan(&rows, at(evening), &setup, Loads::new()).due_at, Some(next_morning));
        assert_eq!(claims(&rows, next_morning, &setup, Loads::new()), "a");
    }

    #[test]
    fn marketing_hours_follow_the_wall_clock_while_log_time_is_ahead() {
        let setup = setup(&json!({}));
        let rows = queued(&setup, &[(Kind::Marketing, GERMAN, 1)]);
        let now = Now { log: MORNING, wall: LogTime(MORNING.0 - 6 * 3_600_000) };
        let plan = plan(&rows, now, &setup, Loads::new());
        assert!(plan.steps.is_empty());
        assert_eq!(plan.due_at, Some(MORNING + Duration::from_hours(6)));
    }

    #[test]
    fn a_waiting_message_fails_when_its_number_opts_out_in_another_spelling() {
        let setup = setup(&json!({}));
        let mut rows = queued(&setup, &[(Kind::Notice, "+541123456789", 1)]);
        let number = setup.keys.number(&PhoneNumber::parse("+5491123456789").unwrap());
        let opt_out =
            state_machine::encode::<Sms>(&SmsCommand::OptOut { number, sealed: Vec::new() });
        let mut changes = store::Batch::new();
        Machine::new(DOMAINS)
            .apply(&rows, MORNING, Level::MAX, &opt_out.unwrap(), &mut changes)
            .unwrap();
        rows.write(changes);

        let steps = plan(&rows, at(MORNING), &setup, Loads::new()).steps;
        assert_eq!(steps[0].0, Decision::GiveUp(MessageId(1), Cause::OptedOut));
    }

    #[test]
    fn a_message_fails_when_its_country_is_closed_or_the_secret_changes() {
        let rows = queued(&setup(&json!({})), &[(Kind::Notice, GERMAN, 1)]);
        for (keys, cause) in [
            (json!({ "countries": ["US"] }), Cause::NoCarrier),
            (json!({ "secret": "x".repeat(32) }), Cause::Unreadable),
        ] {
            let steps = plan(&rows, at(MORNING), &setup(&keys), Loads::new()).steps;
            assert_eq!(steps[0].0, Decision::GiveUp(MessageId(1), cause));
        }
    }
}

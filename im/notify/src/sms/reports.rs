//! What carriers say, as the log records it.

use state_chat::sms::{Answer, AttemptId, Cause, Delivery, Outcome, Receipt, Report};

use crate::{
    carriers::{Fault, Inbound, ReceiptState},
    sms::{number::PhoneNumber, setup::Setup},
};

/// Replies that opt out, and in again: those of the CTIA's guidelines, and those usual in Europe
/// and China.
const STOP_WORDS: [&str; 17] = [
    "stop",
    "stopall",
    "stopp",
    "unsubscribe",
    "cancel",
    "end",
    "quit",
    "optout",
    "revoke",
    "arret",
    "arrêt",
    "baja",
    "td",
    "t",
    "r",
    "退订",
    "拒收",
];
const START_WORDS: [&str; 2] = ["start", "unstop"];

pub(crate) fn answer(attempt: AttemptId, outcome: crate::carriers::Outcome) -> Report {
    use crate::carriers::Outcome as Told;
    let not_sent = |cause, error| (Outcome::NotSent(cause), Vec::new(), error);
    let (outcome, ids, error) = match outcome {
        Told::Accepted { ids } => (Outcome::Accepted, ids, String::new()),
        Told::Unknown { ids, cause } => (Outcome::Unknown, ids, cause),
        Told::NotSent { cause } => not_sent(Cause::Unreachable, cause),
        Told::Refused { fault: Fault::Carrier, cause } => not_sent(Cause::Rejected, cause),
        Told::Refused { fault: Fault::Number, cause } => not_sent(Cause::InvalidNumber, cause),
    };
    Report::Answer(Answer { attempt, outcome, ids, error })
}

/// Empty for what changes nothing: interim receipts, and replies other than STOP and START.
pub(crate) fn of_carrier(
    setup: &Setup,
    carrier: &str,
    report: crate::carriers::Report,
) -> Vec<Report> {
    match report {
        crate::carriers::Report::Receipt(receipt) => {
            Vec::from_iter(of_receipt(setup, carrier, receipt))
        }
        crate::carriers::Report::Inbound(inbound) => of_reply(setup, &inbound).unwrap_or_default(),
    }
}

fn of_receipt(setup: &Setup, carrier: &str, receipt: crate::carriers::Receipt) -> Option<Report> {
    let delivery = match receipt.state {
        ReceiptState::Pending => return None,
        ReceiptState::Delivered | ReceiptState::Answered { seconds: None } => Delivery::Delivered,
        ReceiptState::Answered { seconds: Some(seconds) } => Delivery::Answered { seconds },
        ReceiptState::Busy => Delivery::Failed(Cause::Busy),
        ReceiptState::NoAnswer => Delivery::Failed(Cause::NoAnswer),
        ReceiptState::Failed if is_rejection(&receipt.cause) => Delivery::Failed(Cause::Rejected),
        ReceiptState::Failed => Delivery::Failed(Cause::Undeliverable),
    };
    Some(Report::Receipt(Receipt {
        carrier: carrier.to_owned(),
        id: receipt.id,
        reference: receipt.reference.parse().ok(),
        suffix: setup.keys.suffix(&receipt.to),
        delivery,
        error: receipt.cause,
    }))
}

/// Whether a receipt's state blames the carrier rather than the phone: REJECTD and its like.
fn is_rejection(state: &str) -> bool {
    state.to_ascii_lowercase().contains("reject")
}

fn of_reply(setup: &Setup, inbound: &Inbound) -> Option<Vec<Report>> {
    let parse = |text: &str| PhoneNumber::parse_in(text, setup.home).ok();
    // Carriers put a plus before national numbers too.
    let from = parse(&inbound.from).or_else(|| parse(inbound.from.strip_prefix('+')?))?;
    let number = setup.keys.number(&from);
    let text = inbound.text.to_lowercase();
    let words: Vec<&str> =
        text.split(|c: char| !c.is_alphanumeric()).filter(|it| !it.is_empty()).collect();
    let whole = words.concat();
    if STOP_WORDS.contains(&whole.as_str())
        || matches!(words.first(), Some(&("stop" | "unsubscribe")))
    {
        return Some(vec![Report::Stop { number, sealed: setup.keys.seal_number(&from).ok()? }]);
    }
    let start = |spelling: &PhoneNumber| Report::Start(setup.keys.number(spelling));
    START_WORDS.contains(&whole.as_str()).then(|| from.spellings().iter().map(start).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use state_chat::sms::Report;

    use super::of_reply;
    use crate::{carriers::Inbound, sms::setup::tests::setup};

    #[test]
    fn stop_is_understood_as_people_write_it() {
        let setup = setup(&json!({}));
        let reply = |text: &str| {
            let (from, to) = ("+4915112345678".into(), "4455".into());
            of_reply(&setup, &Inbound { from, to, text: text.into() })?.pop()
        };
        for text in ["STOP", " Stop. ", "stop all", "Stop texting me!", "opt-out", "退订"] {
            assert!(matches!(reply(text), Some(Report::Stop { .. })), "{text}");
        }
        assert!(matches!(reply("Start"), Some(Report::Start(_))));
        assert_eq!([reply("see you at the bus stop"), reply("cancel my order")], [None, None]);
    }
}

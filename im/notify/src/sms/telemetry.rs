//! Metrics, and the warning when half of a budget is spent.

use std::{collections::BTreeSet, time::Duration};

use cluster_log::Update;
use platform_runtime::conditions::Condition;
use proto::error::ErrorCode;
use state_chat::sms::{Country, SmsEvent, Status, counters};
use tokio::time::{MissedTickBehavior, interval};

use crate::sms::{Sms, setup::Setup};

const OUTCOMES: [&str; 4] = ["accepted", "unconfirmed", "delivered", "failed"];

const OPT_OUT_LOST: Condition = Condition::new(
    "optOutLost",
    "Delete opt-outs that are no longer needed.",
    "/docs/chat/sms.html#if-it-does-not-work",
);
const REASONS: [(ErrorCode, &str); 5] = [
    (ErrorCode::SmsRateLimited, "limit"),
    (ErrorCode::SmsBudgetSpent, "budget"),
    (ErrorCode::SmsCountryClosed, "country"),
    (ErrorCode::SmsOptedOut, "opted_out"),
    (ErrorCode::NodeOverloaded, "queue"),
];
/// How often the budgets are read, while anything is being spent.
const BUDGETS_EVERY: Duration = Duration::from_secs(2);

pub(crate) fn register() {
    crate::carriers::register_metrics();
    OUTCOMES.into_iter().for_each(|outcome| messages(outcome).increment(0));
    REASONS.into_iter().for_each(|(_, reason)| refusals(reason).increment(0));
    unmatched_receipts().increment(0);
    spent_ratio().set(0.0);
}

pub(crate) fn count_refusal(code: ErrorCode) {
    if let Some((_, reason)) = REASONS.into_iter().find(|(known, _)| *known == code) {
        refusals(reason).increment(1);
    }
}

/// Follows the log. Each event is counted by the node that submitted its command.
pub(crate) async fn run(sms: &Sms) {
    let mut updates = sms.context.log.subscribe::<state_chat::sms::Sms>();
    let (mut ticks, mut half_spent, mut may_change) =
        (interval(BUDGETS_EVERY), BTreeSet::new(), true);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            update = updates.next() => {
                may_change = true;
                if let Update::Events { events, is_local: true } = update {
                    events.into_iter().for_each(count);
                }
            }
            _ = ticks.tick(), if may_change => may_change = watch_budgets(sms, &mut half_spent).await,
        }
    }
}

fn count(event: SmsEvent) {
    match event {
        SmsEvent::Changed(Status::Waiting | Status::Claimed) | SmsEvent::Unread => {}
        SmsEvent::Changed(status) => messages(status.name()).increment(1),
        SmsEvent::ReceiptUnmatched => unmatched_receipts().increment(1),
        SmsEvent::CallLimited => count_refusal(ErrorCode::SmsRateLimited),
        SmsEvent::OptOutLost => {
            tracing::error!("a STOP was not recorded: there are too many opt-outs");
            OPT_OUT_LOST.occurred("", "A STOP was not recorded: there are too many opt-outs");
        }
    }
}

/// Sets the gauge, and warns once for each budget. `false` if nothing has been spent today.
async fn watch_budgets(sms: &Sms, half_spent: &mut BTreeSet<Option<Country>>) -> bool {
    let (log, Some(setup)) = (&sms.context.log, sms.current_setup()) else { return false };
    let now = log.log_time();
    let Ok(spending) = log.read(move |rows| counters::spending(rows, now)).await else {
        return true;
    };
    let ratios = ratios(&setup, &spending);
    spent_ratio().set(ratios.iter().map(|(_, ratio)| *ratio).fold(0.0, f64::max));
    for (country, ratio) in ratios {
        if ratio < 0.5 {
            half_spent.remove(&country);
        } else if half_spent.insert(country) {
            let country = country.map_or_else(|| "all".to_owned(), |country| country.to_string());
            // Finding: smsBudgetHalfSpent.
            tracing::warn!(country, "half of today's SMS budget is spent");
        }
    }
    spending.total() > 0
}

/// The spent share of the total budget and of each country's.
fn ratios(setup: &Setup, spending: &counters::Spending) -> Vec<(Option<Country>, f64)> {
    let ratio = |spent: u64, budget: u64| spent as f64 / budget.max(1) as f64;
    let countries =
        setup.budgets.iter().map(|(it, max)| (Some(*it), ratio(spending.of(*it), *max)));
    countries.chain([(None, ratio(spending.total(), setup.daily_budget))]).collect()
}

fn messages(outcome: &'static str) -> metrics::Counter {
    metrics::counter!("stoa_sms_messages_total", "outcome" => outcome)
}

fn refusals(reason: &'static str) -> metrics::Counter {
    metrics::counter!("stoa_sms_refused_total", "reason" => reason)
}

fn unmatched_receipts() -> metrics::Counter {
    metrics::counter!("stoa_sms_receipts_unmatched_total")
}

fn spent_ratio() -> metrics::Gauge {
    metrics::gauge!("stoa_sms_budget_spent_ratio")
}

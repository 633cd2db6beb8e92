//! The holder's verdicts on chat messages that have stayed unread.

use proto::{store::View, time::LogTime};
use state_chat::sms::{
    last_resort,
    last_resort::{Unread, Verdict},
};

use super::Now;
use crate::sms::{draft::Draft, setup::Setup};

/// Most verdicts of one command.
const VERDICTS_MAX: usize = 128;

/// The verdicts that are due, and when the next will be.
pub(super) fn judge(
    rows: &dyn View,
    now: Now,
    setup: &Setup,
) -> (Vec<(Unread, Verdict)>, Option<LogTime>) {
    let mut verdicts = Vec::new();
    for unread in last_resort::oldest(rows, VERDICTS_MAX) {
        let due_at = setup.last_resort_after.map(|wait| unread.waits_since + wait);
        if due_at.is_some_and(|at| now.log < at) {
            return (verdicts, due_at);
        }
        let verdict = due_at.and_then(|_| verdict(rows, now, setup, &unread));
        verdicts.push((unread, verdict.unwrap_or(Verdict::Drop)));
    }
    (verdicts, None)
}

fn verdict(rows: &dyn View, now: Now, setup: &Setup, unread: &Unread) -> Option<Verdict> {
    let number = setup.keys.open_number(&unread.phone_to_remind(rows, now.log)?.sealed)?;
    if crate::push::is_quiet(&state_chat::push::settings(rows, &unread.user), now.wall) {
        return Some(Verdict::Later);
    }
    let message = Draft::last_resort(rows).address(setup, &number, now.wall).ok()?;
    Some(Verdict::Send(Box::new(message)))
}

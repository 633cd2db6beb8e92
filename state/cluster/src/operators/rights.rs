//! An operator's loss of rights, which ends the tokens that it has derived and what it has made.

use alloc::{format, string::String, vec};

use proto::{level::Rule, store::View};
use state_machine::{
    Transaction,
    endings::{self, Maker},
    operator_table::{LOSSES, rights_since_s},
};

use super::{Operator, Operators, RightsLost, find, save};

/// Notes that an operator has lost rights. `refresh` must follow.
pub(super) fn note_loss(tx: &mut Transaction<'_>, operator: &Operator) {
    if !tx.level.has(Rule::OperatorLinksEnd) {
        return;
    }

    // The row of a removed operator matters only until a new one of its name would be younger.
    let now_s = tx.at.as_secs();
    for (name, since_s) in LOSSES.list(tx, &[], usize::MAX) {
        if since_s <= now_s && find(tx, &name).is_none() {
            LOSSES.remove(tx, name.as_bytes());
        }
    }

    let began_s = rights_since_s(tx, operator);
    let since_s = began_s.max(now_s) + 1;
    LOSSES.put(tx, operator.name.as_bytes(), &(operator.name.clone(), since_s));
    tx.emit::<Operators>(vec![RightsLost]);
    endings::end(tx, &Maker::Operator { name: operator.name.clone(), since_s: began_s });
}

/// Takes from an operator what it lacks in the rows of a `later` backup, and says so. One that was
/// removed is only disabled, so that a removal by mistake can be undone.
pub(super) fn repeat_losses(
    tx: &mut Transaction<'_>,
    own: &Operator,
    later: &dyn View,
) -> Option<String> {
    let mut next = own.clone();
    if let Some(operator) = find(later, &own.name) {
        // It may have got back since what it had lost.
        if rights_since_s(later, &operator) > rights_since_s(tx, own) {
            note_loss(tx, own);
        }
        next.role = own.role.min(operator.role);
        next.is_disabled |= operator.is_disabled;
        next.sessions.retain(|session| operator.sessions.contains(session));
        next.credential = operator.credential;
    } else {
        next.is_disabled = true;
        next.sessions.clear();
    }
    save(tx, &next);

    let change = if next.is_disabled && !own.is_disabled {
        "is disabled"
    } else if next.role < own.role {
        "keeps its lower role"
    } else if next.credential != own.credential {
        "keeps its later password"
    } else {
        return None;
    };
    Some(format!("the operator {} {change}", own.name))
}

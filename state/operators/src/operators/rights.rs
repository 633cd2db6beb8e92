//! Since when each operator has had its rights. It is in memory, because every token that an
//! operator has derived is held against it.

use alloc::{string::String, vec};

use proto::{level::Level, store::View};
use state_rooms::shared::SharedMap;

use super::{Operator, Operators, RightsLost, all, find};
use crate::{Table, Transaction};

/// By name: the name, and the first second after the operator's latest loss of rights.
const LOSSES: Table<(String, u64)> = Table::of::<Operators>(1);

/// The operators who are not disabled, each with the second from which its rights are unbroken.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OperatorTable(SharedMap<String, u64>);

impl OperatorTable {
    pub(crate) fn read(rows: &dyn View) -> Self {
        let mut table = Self::default();
        for operator in all(rows).into_iter().filter(|operator| !operator.is_disabled) {
            let since_s = rights_since_s(rows, &operator);
            table.0.insert(operator.name, since_s);
        }
        table
    }

    /// Whether an operator was removed, disabled or demoted at or after a second since 1970, or
    /// does not exist.
    #[must_use]
    pub fn has_lost_rights_since(&self, name: &str, since_s: u64) -> bool {
        self.rights_since_s(name).is_none_or(|rights_since_s| since_s < rights_since_s)
    }

    /// The second from which an operator's rights are unbroken; `None`: it has none.
    ///
    /// It rises with every loss, also with two in one second. So what is dated with it ends with
    /// the next loss and not before, whatever the nodes' clocks say.
    #[must_use]
    pub fn rights_since_s(&self, name: &str) -> Option<u64> {
        self.0.get(name).copied()
    }
}

/// Notes that an operator has lost rights. [`refresh`] must follow.
pub(super) fn note_loss(tx: &mut Transaction<'_>, operator: &Operator) {
    if tx.level < Level::RELEASE_0_4 {
        return;
    }

    // The row of a removed operator matters only until a new one of its name would be younger.
    let now_s = tx.at.as_secs();
    for (name, since_s) in LOSSES.list(tx, &[], usize::MAX) {
        if since_s <= now_s && find(tx, &name).is_none() {
            LOSSES.remove(tx, name.as_bytes());
        }
    }

    let since_s = rights_since_s(tx, operator).max(now_s) + 1;
    LOSSES.put(tx, operator.name.as_bytes(), &(operator.name.clone(), since_s));
    tx.emit::<Operators>(vec![RightsLost]);
}

/// Brings the table in memory up to an operator's rows.
pub(super) fn refresh(tx: &mut Transaction<'_>, name: &str) {
    let enabled = find(tx, name).filter(|operator| !operator.is_disabled);
    let since_s = enabled.map(|operator| rights_since_s(tx, &operator));
    if since_s == tx.state().operators.rights_since_s(name) {
        return;
    }

    let OperatorTable(table) = &mut tx.state_mut().operators;
    table.remove(&name.into());
    if let Some(since_s) = since_s {
        table.insert(name.into(), since_s);
    }
}

fn rights_since_s(rows: &dyn View, operator: &Operator) -> u64 {
    let after_loss_s = LOSSES.get(rows, operator.name.as_bytes()).map_or(0, |(_, since_s)| since_s);
    after_loss_s.max(operator.created_at.as_secs())
}

//! Which scheduled message holds which files, until it is sent or removed.

use alloc::{collections::BTreeSet, vec::Vec};

use proto::im::{ClientKey, UserId};
use state_machine::{Table, Transaction, key};

use super::{FileId, Files, references::named_by, rows};
use crate::{domain::ChatChange, model::ChatEvent};

/// By sender and client key.
const SCHEDULED_HOLDS: Table<BTreeSet<FileId>> = Table::of::<Files>(11);

pub(super) fn follow(tx: &mut Transaction<'_>, change: &ChatChange) {
    for event in &change.events {
        match event {
            ChatEvent::Scheduled { user, send } => {
                let named = named_by(tx.level, &send.content, &send.options);
                hold_only(tx, user, send.key, named);
            }
            ChatEvent::Unscheduled { user, key } => hold_only(tx, user, *key, Vec::new()),
            _ => {}
        }
    }
}

/// Holds the named files that exist, and releases those that were held before.
fn hold_only(tx: &mut Transaction<'_>, user: &UserId, client_key: ClientKey, named: Vec<FileId>) {
    let row = [&key(&[user.as_str()])[..], &client_key.0].concat();
    let before = SCHEDULED_HOLDS.get(tx, &row).unwrap_or_default();

    let mut held = BTreeSet::new();
    for id in named {
        if let Some(file) = rows::get(tx, id)
            && held.insert(id)
            && !before.contains(&id)
        {
            rows::add_reference(tx, &file);
        }
    }
    before.difference(&held).for_each(|id| rows::remove_reference(tx, *id));

    if !held.is_empty() {
        SCHEDULED_HOLDS.put(tx, &row, &held);
    } else if !before.is_empty() {
        SCHEDULED_HOLDS.remove(tx, &row);
    }
}

//! SIP trunks and dispatch rules.
//!
//! A row has what decides about a call as its [`Scope`]. The rest is LiveKit's message, which is
//! stored as it came, so that a back end reads back what it wrote. The ids of an application's
//! entries have its prefix, and its rules take only the calls of its own trunks.

mod matching;
#[cfg(test)]
mod tests;

use alloc::{format, string::String, vec, vec::Vec};

use proto::{
    application::claimant,
    error::{ErrorCode, NodeError},
    store::View,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain, Growth, Table, Transaction, application_sweep::Sweep, key, restore::report,
};

pub use self::matching::{
    InboundScope, IncomingCall, Network, PhoneNumber, PinDigest, RuleScope, TrunkMismatch,
    application_of_number, best_trunk, matching_rules,
};

/// Most trunks and rules together. Every node holds them in memory.
pub const ENTRIES_MAX: usize = 2_000;
/// The largest description of one of them.
pub const DESCRIPTION_BYTES_MAX: usize = 32 * 1024;

/// A sealed password that no secret opens. A trunk with it neither takes nor makes calls.
const ENDED_PASSWORD: [u8; 1] = [0];
/// The digest of no PIN.
const ENDED_PIN: PinDigest = [0; 32];

/// By id.
const ENTRIES: Table<SipEntry> = Table::of::<SipTrunks>(0);

/// A trunk or a dispatch rule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SipEntry {
    /// Begins with `ST_` for a trunk, and with `SDR_` for a rule.
    pub id: String,
    /// 0 when it is created, and one more with each change.
    pub revision: u64,
    pub scope: Scope,
    /// LiveKit's message in protobuf, without the password or the PIN.
    pub description: Vec<u8>,
    /// The password or the PIN, sealed under `sip.secret`; empty without one.
    pub sealed: Vec<u8>,
}

/// What an entry is, and which calls it takes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Scope {
    InboundTrunk(InboundScope),
    OutboundTrunk,
    Rule(RuleScope),
}

/// A change of trunks and rules.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TrunkCommand {
    /// Creates an entry, or replaces the revision before this one.
    Put(SipEntry),
    Delete {
        id: String,
    },
}

/// The domain of trunks and dispatch rules.
pub struct SipTrunks;

impl Domain for SipTrunks {
    const TAG: u8 = 65;
    const TRACE_NAME: &'static str = "state::trunks::SipTrunks";
    type Command = TrunkCommand;
    type Output = ();
    type Reject = NodeError;
    /// Some entry has changed.
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: TrunkCommand) -> Result<(), NodeError> {
        match command {
            TrunkCommand::Put(entry) => {
                check(&entry, &entries(tx))?;
                ENTRIES.put(tx, &key(&[&entry.id]), &entry);
            }
            TrunkCommand::Delete { id } => {
                entry(tx, &id).ok_or_else(|| not_found(&id))?;
                ENTRIES.remove(tx, &key(&[&id]));
            }
        }
        tx.emit::<Self>(vec![()]);
        Ok(())
    }

    fn shows_withdrawals(key: &[u8]) -> bool {
        key.starts_with(&ENTRIES.prefix())
    }

    /// A changed entry is taken whole: its addresses and user name admit callers too, and each
    /// change seals its password again.
    fn repeat_withdrawals(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
        let mut changes = Vec::new();
        let mut changed = 0;
        for own in entries(tx) {
            let row = key(&[&own.id]);
            if let Some(new) = entry(later, &own.id) {
                changed += usize::from(new != own);
                ENTRIES.put(tx, &row, &new);
            } else if let Some(closed) = closed(own) {
                let id = &closed.id;
                changes.push(format!("{id} was deleted, and has no calls until you replace it"));
                ENTRIES.put(tx, &row, &closed);
            }
        }
        changes.extend(report("SIP trunks and dispatch rules keep their later settings", changed));
        changes
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        sweep.remove_owned(
            tx,
            &ENTRIES,
            |entry| &entry.id,
            |tx, _, entry| {
                let _exists = Self::apply(tx, TrunkCommand::Delete { id: entry.id });
            },
        );
    }
}

impl Growth for TrunkCommand {
    fn adds_data(&self) -> bool {
        match self {
            Self::Put(entry) => entry.revision == 0,
            Self::Delete { .. } => false,
        }
    }
}

/// Every trunk and rule, by id.
#[must_use]
pub fn entries(rows: &dyn View) -> Vec<SipEntry> {
    ENTRIES.list(rows, &[], ENTRIES_MAX)
}

/// The trunk or rule with this id.
#[must_use]
pub fn entry(rows: &dyn View, id: &str) -> Option<SipEntry> {
    ENTRIES.get(rows, &key(&[id]))
}

/// The error for an id that names nothing of the expected kind.
#[must_use]
pub fn not_found(id: &str) -> NodeError {
    let shown = id.get(..id.floor_char_boundary(64)).unwrap_or_default();
    let message = format!("there is no such SIP trunk or dispatch rule: {shown:?}");
    NodeError::new(ErrorCode::SipEntryNotFound, message)
}

/// An entry with a password or a PIN that nobody has. `None`: it is a rule without a PIN.
fn closed(mut entry: SipEntry) -> Option<SipEntry> {
    if let Scope::Rule(rule) = &mut entry.scope {
        *rule.pin.as_mut()? = ENDED_PIN;
    }
    Some(SipEntry { sealed: ENDED_PASSWORD.into(), ..entry })
}

fn check(entry: &SipEntry, stored: &[SipEntry]) -> Result<(), NodeError> {
    if entry.description.len() > DESCRIPTION_BYTES_MAX {
        let message = format!("a trunk or a rule may have {DESCRIPTION_BYTES_MAX} bytes");
        return Err(NodeError::new(ErrorCode::FieldLength, message));
    }
    let before = stored.iter().find(|other| other.id == entry.id);
    match before {
        None if entry.revision > 0 => return Err(not_found(&entry.id)),
        None if stored.len() >= ENTRIES_MAX => {
            let message = format!("there are {ENTRIES_MAX} trunks and rules already");
            return Err(NodeError::new(ErrorCode::TooMany, message));
        }
        Some(before) if before.revision + 1 != entry.revision && before != entry => {
            let message = format!("{} was changed meanwhile; repeat the update", entry.id);
            return Err(NodeError::new(ErrorCode::PreconditionFailed, message));
        }
        Some(_) | None => {}
    }

    let (own, foreign): (Vec<&SipEntry>, Vec<&SipEntry>) =
        stored.iter().partition(|other| claimant(&other.id) == claimant(&entry.id));
    match &entry.scope {
        Scope::Rule(rule) => check_trunks_exist(rule, before, &own)?,
        Scope::InboundTrunk(trunk) => check_numbers(&entry.id, trunk, &foreign)?,
        Scope::OutboundTrunk => {}
    }
    let mut others = own.iter().filter(|other| other.id != entry.id);
    match others.find(|other| overlap(&entry.scope, &other.scope)) {
        Some(other) => {
            let message =
                format!("{} takes the same calls, and neither would be preferred", other.id);
            Err(NodeError::new(ErrorCode::SipOverlap, message))
        }
        None => Ok(()),
    }
}

/// A rule may keep the id of a trunk that was deleted later.
fn check_trunks_exist(
    rule: &RuleScope,
    before: Option<&SipEntry>,
    stored: &[&SipEntry],
) -> Result<(), NodeError> {
    let was_named = |id: &String| {
        before.is_some_and(|old| matches!(&old.scope, Scope::Rule(old) if old.trunks.contains(id)))
    };
    let is_inbound_trunk = |id: &String| {
        stored.iter().any(|other| other.id == *id && matches!(other.scope, Scope::InboundTrunk(_)))
    };
    match rule.trunks.iter().find(|id| !is_inbound_trunk(id) && !was_named(id)) {
        Some(id) => {
            let message =
                format!("trunk_ids has {id:?}, which is no inbound trunk of the rule's owner");
            Err(NodeError::new(ErrorCode::SipEntryNotFound, message))
        }
        None => Ok(()),
    }
}

/// Keeps a trunk from taking the calls of another application by being more specific.
fn check_numbers(id: &str, trunk: &InboundScope, foreign: &[&SipEntry]) -> Result<(), NodeError> {
    if claimant(id).is_some() && trunk.called.is_empty() {
        let message = "numbers: the inbound trunk of an application must list its numbers";
        return Err(NodeError::new(ErrorCode::MalformedRequest, message));
    }

    let shares_number = |other: &&SipEntry| match &other.scope {
        Scope::InboundTrunk(InboundScope { called, .. }) => !called.is_disjoint(&trunk.called),
        Scope::Rule(RuleScope { called, .. }) => {
            claimant(&other.id).is_none() && !called.is_disjoint(&trunk.called)
        }
        Scope::OutboundTrunk => false,
    };
    if foreign.iter().any(shares_number) {
        let message = "numbers: one of them belongs to somebody else on this cluster";
        return Err(NodeError::new(ErrorCode::SipOverlap, message));
    }
    Ok(())
}

fn overlap(one: &Scope, other: &Scope) -> bool {
    match (one, other) {
        (Scope::InboundTrunk(one), Scope::InboundTrunk(other)) => one.overlaps(other),
        (Scope::Rule(one), Scope::Rule(other)) => one.overlaps(other),
        _ => false,
    }
}

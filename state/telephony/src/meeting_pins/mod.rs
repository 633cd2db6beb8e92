//! The PINs by which callers enter meetings.
//!
//! A PIN stands for a link, and holds as long as that does. So nothing here follows removals or
//! revocations: whoever reads a row judges its link. A row is only removed when it is replaced, can
//! never hold again, or has lost the API key or the operator that made it.

#[cfg(test)]
mod tests;

use alloc::{format, string::String, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::RoomName,
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain, Growth, Table, Transaction, application_sweep,
    endings::{self, Thing},
    key,
    restore::report,
    withdrawal_table,
};

use crate::trunks::PinDigest;

/// Most PINs of a cluster. With more, a guess would hit one too often.
pub const PINS_MAX: u32 = 100_000;
/// Most PINs of one meeting, beside that of its owner.
pub const PINS_OF_MEETING_MAX: usize = 32;
/// The rows that each new PIN looks at, so that those which are over go faster than new ones come.
const SWEPT_MAX: usize = 16;

/// By digest.
const PINS: Table<StoredPin> = Table::of::<MeetingPins>(0);
/// By meeting and maker.
const OF_MEETING: Table<PinDigest> = Table::of::<MeetingPins>(1);
/// One row.
const SWEEP: Table<Sweep> = Table::of::<MeetingPins>(2);

/// A keyed hash of a host's identity.
pub type MakerDigest = [u8; 32];

/// The PIN of one host of a meeting.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeetingPin {
    pub digest: PinDigest,
    /// The main room.
    pub meeting: RoomName,
    pub maker: MakerDigest,
    /// `None` if it stands for the short link of an owned room.
    pub expires_at: Option<LogTime>,
    /// Its digits and its link, sealed under `sip.secret`.
    pub sealed: Vec<u8>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct StoredPin {
    pin: MeetingPin,
    is_of_owned_room: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Sweep {
    /// The number of PINs.
    count: u32,
    /// The key at which the next sweep begins.
    next: Vec<u8>,
}

/// A change of a meeting's PINs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MeetingPinCommand {
    /// Stores a PIN in place of its maker's earlier one.
    Put {
        pin: MeetingPin,
        /// Other PINs whose links have ended, and whose places are needed.
        ended: Vec<PinDigest>,
    },
    Delete {
        meeting: RoomName,
        maker: MakerDigest,
    },
}

/// The domain of meetings' PINs.
pub struct MeetingPins;

impl Domain for MeetingPins {
    const TAG: u8 = 71;
    const TRACE_NAME: &'static str = "state::meeting_pins::MeetingPins";
    type Command = MeetingPinCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: MeetingPinCommand) -> Result<(), NodeError> {
        match command {
            MeetingPinCommand::Put { pin, ended } => {
                // This holds even if the PIN is refused, or a full table would stay full.
                sweep(tx);
                ended.iter().for_each(|digest| remove(tx, digest));
                put(tx, pin)
            }
            MeetingPinCommand::Delete { meeting, maker } => {
                if let Some(own) = of_maker(tx, &meeting, &maker) {
                    remove(tx, &own.digest);
                }
                Ok(())
            }
        }
    }

    fn shows_withdrawals(key: &[u8]) -> bool {
        key.starts_with(&PINS.prefix())
    }

    fn repeat_withdrawals(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
        let mut ended = OF_MEETING.list(tx, &[], usize::MAX);
        ended.retain(|digest| find(later, digest).is_none());
        ended.iter().for_each(|digest| remove(tx, digest));
        report("PINs that have ended are removed", ended.len())
    }

    fn follow_ending(tx: &mut Transaction<'_>, thing: &Thing) {
        if let Thing::MeetingPin(digest) = thing {
            remove(tx, digest);
        }
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut application_sweep::Sweep<'_>) {
        sweep.remove_owned(
            tx,
            &PINS,
            |stored| stored.pin.meeting.as_str(),
            |tx, _, stored| remove(tx, &stored.pin.digest),
        );
    }
}

impl Growth for MeetingPinCommand {
    fn adds_data(&self) -> bool {
        matches!(self, Self::Put { .. })
    }
}

/// The PIN with this digest, whether or not its link holds.
#[must_use]
pub fn find(rows: &dyn View, digest: &PinDigest) -> Option<MeetingPin> {
    PINS.get(rows, digest).map(|stored| stored.pin)
}

/// Whether the PIN with this digest came from an API key that is withdrawn.
#[must_use]
pub fn is_suspended(rows: &dyn View, digest: &PinDigest) -> bool {
    withdrawal_table::is_suspended(rows, &Thing::MeetingPin(*digest))
}

/// The PIN that a host has made last.
#[must_use]
pub fn of_maker(rows: &dyn View, meeting: &RoomName, maker: &MakerDigest) -> Option<MeetingPin> {
    find(rows, &OF_MEETING.get(rows, &maker_key(meeting, maker))?)
}

/// The PINs of all hosts of a meeting.
#[must_use]
pub fn of_meeting(rows: &dyn View, meeting: &RoomName) -> Vec<MeetingPin> {
    let digests = OF_MEETING.list(rows, &key(&[meeting.as_str()]), usize::MAX);
    digests.iter().filter_map(|digest| find(rows, digest)).collect()
}

fn put(tx: &mut Transaction<'_>, pin: MeetingPin) -> Result<(), NodeError> {
    if find(tx, &pin.digest).is_some_and(|other| other != pin) {
        let message = "another meeting has the PIN that was drawn; try again";
        return Err(NodeError::new(ErrorCode::SipOverlap, message));
    }
    match of_maker(tx, &pin.meeting, &pin.maker) {
        Some(earlier) => remove(tx, &earlier.digest),
        None => check_limits(tx, &pin)?,
    }

    let digest = pin.digest;
    let is_of_owned_room = tx.state().is_owned(&pin.meeting);
    OF_MEETING.put(tx, &maker_key(&pin.meeting, &pin.maker), &digest);
    PINS.put(tx, &digest, &StoredPin { pin, is_of_owned_room });
    change_sweep(tx, |sweep| sweep.count += 1);
    endings::note(tx, &Thing::MeetingPin(digest));
    Ok(())
}

fn check_limits(rows: &dyn View, pin: &MeetingPin) -> Result<(), NodeError> {
    let is_of_owner = pin.expires_at.is_none();
    if !is_of_owner && of_meeting(rows, &pin.meeting).len() >= PINS_OF_MEETING_MAX {
        let message = format!("{PINS_OF_MEETING_MAX} hosts of the meeting have a PIN already");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    if SWEEP.get(rows, &[]).is_some_and(|sweep| sweep.count >= PINS_MAX) {
        let message = format!("the cluster has {PINS_MAX} PINs of meetings already");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    Ok(())
}

/// Removes those of the next rows that have expired, or whose owned room was deleted.
fn sweep(tx: &mut Transaction<'_>) {
    let from = SWEEP.get(tx, &[]).unwrap_or_default().next;
    let rows = PINS.page(tx, &[], &from, SWEPT_MAX + 1);
    let next = rows.get(SWEPT_MAX).map(|stored| stored.pin.digest.to_vec());
    change_sweep(tx, |sweep| sweep.next = next.unwrap_or_default());

    for StoredPin { pin, is_of_owned_room } in rows.into_iter().take(SWEPT_MAX) {
        let has_expired = pin.expires_at.is_some_and(|at| at <= tx.at);
        if has_expired || (is_of_owned_room && !tx.state().is_owned(&pin.meeting)) {
            remove(tx, &pin.digest);
        }
    }
}

fn remove(tx: &mut Transaction<'_>, digest: &PinDigest) {
    let Some(pin) = find(tx, digest) else { return };
    PINS.remove(tx, digest);
    OF_MEETING.remove(tx, &maker_key(&pin.meeting, &pin.maker));
    change_sweep(tx, |sweep| sweep.count -= 1);
    endings::forget(tx, &Thing::MeetingPin(*digest));
}

fn change_sweep(tx: &mut Transaction<'_>, edit: impl FnOnce(&mut Sweep)) {
    let mut sweep = SWEEP.get(tx, &[]).unwrap_or_default();
    edit(&mut sweep);
    SWEEP.put(tx, &[], &sweep);
}

fn maker_key(meeting: &RoomName, maker: &MakerDigest) -> Vec<u8> {
    [key(&[meeting.as_str()]).as_slice(), maker].concat()
}

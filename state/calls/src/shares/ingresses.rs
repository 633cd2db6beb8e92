//! The ingresses that participants make and change.

use alloc::{boxed::Box, format};

use proto::{
    error::{ErrorCode, NodeError},
    id::IngressId,
    ingress::{
        INGRESSES_MAX, INGRESSES_OF_ROOM_MAX, Ingress, IngressAction, IngressCommand,
        IngressParticipant, METADATA_ALLOWANCE_BYTES, SHARED_BYTES_MAX,
    },
    room,
};
use state_machine::{
    Domain, State, Transaction,
    ingress::Ingresses,
    makers::{INGRESS_MAKERS, INGRESSES_TAG},
};

use super::{ByUser, check_user};

/// An amount of ingresses.
#[derive(Clone, Copy, Debug)]
pub struct IngressShare {
    /// Their number.
    pub count: usize,
    /// The sum of their [shared bytes](IngressParticipant::shared_bytes).
    pub shared_bytes: usize,
}

/// Up to which participants add to the ingresses of their meeting.
pub const MEETING_INGRESSES_MAX: IngressShare =
    IngressShare { count: INGRESSES_OF_ROOM_MAX, shared_bytes: 1 << 20 };
/// What one user may have made in all meetings.
pub const USER_INGRESSES_MAX: IngressShare =
    IngressShare { count: INGRESSES_MAX / 10, shared_bytes: 4 << 20 };
/// Up to which participants add to the ingresses of the cluster. Those of a main room outlast
/// their meeting, so in time many hosts would leave back ends nothing.
pub const PARTICIPANT_INGRESSES_MAX: IngressShare =
    IngressShare { count: INGRESSES_MAX / 10 * 9, shared_bytes: SHARED_BYTES_MAX / 2 };

/// Commands of [`Ingresses`] within the shares of their meeting and their user. Their events are
/// those of that domain.
pub struct ParticipantIngresses;

impl Domain for ParticipantIngresses {
    const TAG: u8 = INGRESSES_TAG;
    const TRACE_NAME: &'static str = "state::shares::ingresses::ParticipantIngresses";
    type Command = ByUser<IngressCommand>;
    type Output = Option<Box<Ingress>>;
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, by_user: Self::Command) -> Result<Self::Output, NodeError> {
        let ByUser { user, lineage, command } = by_user;
        check_ingress_of_participant(tx.state(), &command)?;
        let Some(addition) = Addition::of(tx.state(), &command) else {
            return Ok(Ingresses::apply(tx, command)?);
        };
        check_user(&user)?;

        // An ingress counts for the user who made it, whoever changes it.
        let id = command.ingress.clone();
        let is_new = addition.is_new;
        let maker = if is_new { Some(user) } else { INGRESS_MAKERS.maker_of(tx, id.as_str()) };
        if let Some(maker) = &maker {
            let made = INGRESS_MAKERS.made_by(tx, maker).into_iter().map(IngressId::from);
            let of_maker = made.filter_map(|id| tx.state().ingresses.ingress(&id));
            addition.check("one user", of_maker, USER_INGRESSES_MAX)?;
        }

        let changed = Ingresses::apply(tx, command)?;
        if let Some(maker) = maker.filter(|_| is_new) {
            INGRESS_MAKERS.record(tx, id.as_str(), &maker);
        }
        if let Some(lineage) = lineage.filter(|_| is_new) {
            INGRESS_MAKERS.record_lineage(tx, id.as_str(), &lineage);
        }
        Ok(changed)
    }
}

/// Checks a participant's command against all shares but the user's. It also refuses a
/// breakout room that has ended.
fn check_ingress_of_participant(state: &State, command: &IngressCommand) -> Result<(), NodeError> {
    let Some(addition) = Addition::of(state, command) else { return Ok(()) };
    let room = &addition.guest.room;
    // Its ingress would never be deleted, and the meeting's hosts would not see it.
    if addition.is_new && state.admissions.is_ended_breakout(room) {
        return Err(room::Reject::RoomNotFound { room: room.clone() }.into());
    }

    let all = || state.ingresses.ingresses();
    let of_meeting = all().filter(|ingress| ingress.guest.room.shares_meeting_with(room));
    addition.check("one meeting", of_meeting, MEETING_INGRESSES_MAX)?;
    addition.check("the participants' part of the cluster", all(), PARTICIPANT_INGRESSES_MAX)
}

/// A command that makes an ingress, or enlarges one.
struct Addition<'a> {
    id: &'a IngressId,
    guest: &'a IngressParticipant,
    is_new: bool,
    takes_more_bytes: bool,
}

impl<'a> Addition<'a> {
    /// `None` for other commands, which are never refused for a share.
    fn of(state: &State, command: &'a IngressCommand) -> Option<Self> {
        let id = &command.ingress;
        let before = state.ingresses.ingress(id);
        let ((IngressAction::Create { guest, .. }, None)
        | (IngressAction::Update { guest }, Some(_))) = (&command.action, before)
        else {
            return None;
        };

        let is_new = before.is_none();
        let bytes_before = before.map_or(0, |ingress| ingress.guest.shared_bytes());
        let takes_more_bytes = guest.shared_bytes() > bytes_before;
        (is_new || takes_more_bytes).then_some(Self { id, guest, is_new, takes_more_bytes })
    }

    /// Checks that it fits into a share, of which `taken` are the present ingresses.
    fn check<'b>(
        &self,
        holder: &str,
        taken: impl Iterator<Item = &'b Ingress>,
        share: IngressShare,
    ) -> Result<(), NodeError> {
        let mut after = IngressShare { count: 1, shared_bytes: self.guest.shared_bytes() };
        for other in taken.filter(|ingress| ingress.id != *self.id) {
            after.count += 1;
            after.shared_bytes += other.guest.shared_bytes();
        }

        let message = if self.is_new && after.count > share.count {
            format!("{holder} may have {} ingresses", share.count)
        } else if self.takes_more_bytes && after.shared_bytes > share.shared_bytes {
            format!(
                "metadata: it exceeds {METADATA_ALLOWANCE_BYTES} bytes, and the {} bytes that \
                 {holder} has for larger metadata are used up",
                share.shared_bytes
            )
        } else {
            return Ok(());
        };
        Err(NodeError::new(ErrorCode::TooManyIngresses, message))
    }
}

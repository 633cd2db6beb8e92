//! The egresses that participants start.

use alloc::{boxed::Box, format, vec::Vec};

use proto::{
    egress::{
        Egress, EgressCommand,
        command::{EgressAction, Start},
    },
    error::{ErrorCode, NodeError},
    id::EgressId,
    room,
};
use state_machine::{
    Domain, Transaction,
    egress::{Egresses, KEPT_OF_MEETING_MAX},
    makers::{EGRESS_MAKERS, EGRESSES_TAG},
    snapshot,
};

use super::{ByUser, User, check_user};
use crate::owned_rooms::owner_identity;

/// Most egresses that one user has started, ended ones included: a tenth of the cluster's table.
pub const KEPT_EGRESSES_OF_USER_MAX: usize = 1_000;

/// Commands of [`Egresses`] within the shares of their meeting and their user. Their events are
/// those of that domain.
pub struct ParticipantEgresses;

impl Domain for ParticipantEgresses {
    const TAG: u8 = EGRESSES_TAG;
    const TRACE_NAME: &'static str = "state::shares::egresses::ParticipantEgresses";
    type Command = ByUser<EgressCommand>;
    type Output = Option<Box<Egress>>;
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, by_user: Self::Command) -> Result<Self::Output, NodeError> {
        let ByUser { mut user, command, .. } = by_user;
        let id = command.egress.clone();
        let is_repeated = tx.state().egresses.egress(&id).is_some();
        let start = match &command.action {
            EgressAction::Start(start) if !is_repeated => start,
            _ => return Ok(Egresses::apply(tx, command)?),
        };

        check_user(&user)?;
        // The meeting's hosts could not stop it.
        if tx.state().admissions.is_ended_breakout(&start.room) {
            return Err(room::Reject::RoomNotFound { room: start.room.clone() }.into());
        }
        // An owner gets as many identities as they like from their own links.
        if let Some(ownership) = tx.state().owned_rooms.get(start.room.main_room()) {
            user.identity = owner_identity(&ownership.owner);
        }
        check_shares(tx, &user, &command, start)?;
        let started = Egresses::apply(tx, command)?;
        EGRESS_MAKERS.record(tx, id.as_str(), &user);
        Ok(started)
    }

    fn follow_egress(tx: &mut Transaction<'_>, egress: &Egress) {
        if tx.state().egresses.egress(&egress.id).is_none() {
            EGRESS_MAKERS.forget(tx, egress.id.as_str());
        }
    }
}

/// The start is tried on a copy, because it may replace an ended egress of the same stream.
fn check_shares(
    tx: &Transaction<'_>,
    user: &User,
    command: &EgressCommand,
    start: &Start,
) -> Result<(), NodeError> {
    let state = tx.state();
    let mut trial = state.egresses.clone();
    trial.apply_at_level(snapshot::now(tx), tx.level, &state.rooms, command)?;

    let of_meeting = trial.of_meeting(&start.room);
    check_share("the meeting", &of_meeting.collect::<Vec<_>>(), KEPT_OF_MEETING_MAX, start)?;

    let earlier = EGRESS_MAKERS.made_by(tx, user).into_iter().map(EgressId::from);
    let of_user = earlier.chain([command.egress.clone()]).filter_map(|id| trial.egress(&id));
    check_share("the user", &of_user.collect::<Vec<_>>(), KEPT_EGRESSES_OF_USER_MAX, start)
}

/// Checks the egresses that somebody would have after `start`.
fn check_share(
    holder: &str,
    egresses: &[&Egress],
    kept_max: usize,
    start: &Start,
) -> Result<(), NodeError> {
    let running_max = start.quota.egresses.div_ceil(2);
    let running = egresses.iter().filter(|egress| egress.runs() && egress.account == start.account);
    let message = if running.count() > usize::try_from(running_max).unwrap_or(usize::MAX) {
        format!("{holder} runs {running_max} egresses, which is half of the API key's limit")
    } else if egresses.len() > kept_max {
        format!("{holder} has {kept_max} egresses that run or ended within the last hour")
    } else {
        return Ok(());
    };
    Err(NodeError::new(ErrorCode::TooManyMixes, message))
}

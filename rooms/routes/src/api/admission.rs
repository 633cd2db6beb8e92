//! The check of admission to a room, which every join with a token passes: of an SDK, WHIP or WHEP.

use std::{net::IpAddr, time::Duration};

use cluster_http::{Caller, Error, rate_limit::network_of};
use proto::{
    error::{ErrorCode, NodeError, Retry},
    grant::{Grant, ParticipantKind},
    id::{Identity, RoomName},
    room::model::NAME_BYTES_MAX,
};
use state_calls::admissions::{
    self, AdmissionAction, AdmissionCommand, AdmissionVerdict, Admissions, Hosting, HostingAction,
    HostingCommand, KNOCK_LASTS, VisitorStatus,
};
use state_machine::standing_table::{Standing, is_login};
use tokio::time::Instant;

use super::RoomsApi;

/// Somebody who waits may ask again after this long.
const ASK_AGAIN_AFTER: Duration = Duration::from_secs(2);
/// A place in the waiting room is renewed once it is this old, so that few requests reach the log.
const RENEW_AFTER: Duration = Duration::from_secs(25);
/// Places that one address takes or renews in a minute. That is enough for a class behind one
/// router, and too little to fill a waiting room.
const KNOCKS_PER_MINUTE_MAX: u32 = 180;

/// The decision about one person who wants to join.
#[derive(Clone, Debug)]
pub(crate) struct AdmissionDecision {
    pub(crate) verdict: AdmissionVerdict,
    /// A host has let them in, as opposed to a room that is open to all.
    pub(crate) is_admitted: bool,
    /// They may send no sound.
    pub(crate) is_muted: bool,
    /// The name that they had when they lost the right to change it.
    pub(crate) fixed_name: Option<String>,
}

impl RoomsApi {
    /// Lets a join pass, and takes from its grant what a host has taken. Whoever must wait is put
    /// on the waiting list.
    ///
    /// # Errors
    /// They must wait or are kept out, or the room is locked.
    pub async fn require_admission(
        &self,
        room: &RoomName,
        identity: &Identity,
        grant: &mut Grant,
        address: IpAddr,
    ) -> Result<(), Error> {
        let decision = self.check_admission(room, identity, passes_as_host(grant)).await?;
        self.keep_waiting(room, identity, &grant.name, decision.verdict, address).await?;
        // An earlier token has the name that a host has changed.
        if let Some(name) = decision.fixed_name {
            grant.name = name;
        }
        if decision.is_muted {
            grant.permission = admissions::without_sound(&grant.permission);
        }

        let code = match decision.verdict {
            AdmissionVerdict::Enter => return Ok(()),
            AdmissionVerdict::Wait { .. } => {
                let retry = Retry::After(ASK_AGAIN_AFTER);
                return Err(NodeError { retry, ..ErrorCode::AwaitingAdmission.into() }.into());
            }
            AdmissionVerdict::AwaitHost => {
                let message = "no host is in the call".to_owned();
                let retry = Retry::After(ASK_AGAIN_AFTER);
                return Err(NodeError { code: ErrorCode::AwaitingAdmission, message, retry }.into());
            }
            AdmissionVerdict::Locked => ErrorCode::RoomLocked,
            AdmissionVerdict::Denied | AdmissionVerdict::Removed => ErrorCode::AdmissionDenied,
        };
        Err(NodeError::from(code).into())
    }

    /// Decides about one person. A room without an admission record costs no read, and no round
    /// trip to the leader.
    pub(crate) async fn check_admission(
        &self,
        room: &RoomName,
        identity: &Identity,
        is_host: bool,
    ) -> Result<AdmissionDecision, Error> {
        if self.log.state().admissions.of(room).is_some() {
            // The host may have decided at another node.
            self.log.try_catch_up().await;
        }
        let state = self.log.state();
        let Some(admission) = state.admissions.of(room).cloned() else {
            return Ok(AdmissionDecision {
                verdict: AdmissionVerdict::Enter,
                is_admitted: false,
                is_muted: false,
                fixed_name: None,
            });
        };

        let identity = identity.clone();
        let now = self.log.log_time();
        let decision = self.log.read(move |rows| {
            let visitor = admissions::visitor(rows, &admission, &identity);
            let changed =
                state.standing(&admission.room, &identity).and_then(|own| own.permission.as_ref());
            let may_rename = changed.is_none_or(|permission| permission.can_update_metadata);
            AdmissionDecision {
                verdict: admissions::verdict(&state, rows, now, &admission, &identity, is_host),
                is_admitted: visitor.status == VisitorStatus::Admitted,
                is_muted: visitor.muted,
                fixed_name: (!may_rename).then_some(visitor.name),
            }
        });
        Ok(decision.await?)
    }

    /// The name under which somebody is on the waiting list, if they are.
    pub(crate) async fn waiting_name(
        &self,
        room: &RoomName,
        identity: &Identity,
    ) -> Result<Option<String>, Error> {
        let Some(admission) = self.log.state().admissions.of(room).cloned() else {
            return Ok(None);
        };
        let identity = identity.clone();
        let now = self.log.log_time();
        let place = self
            .log
            .read(move |rows| admissions::waiting_visitor(rows, now, &admission, &identity));
        Ok(place.await?.map(|place| place.name))
    }

    /// Gives somebody who must wait a place on the waiting list, or renews it.
    pub(crate) async fn keep_waiting(
        &self,
        room: &RoomName,
        identity: &Identity,
        name: &str,
        verdict: AdmissionVerdict,
        address: IpAddr,
    ) -> Result<(), Error> {
        let AdmissionVerdict::Wait { until } = verdict else { return Ok(()) };
        let left = until.map_or(Duration::ZERO, |until| until.since(self.log.log_time()));
        if left + RENEW_AFTER > KNOCK_LASTS {
            return Ok(());
        }

        let name = name.get(..name.floor_char_boundary(NAME_BYTES_MAX)).unwrap_or_default();
        let action = AdmissionAction::Knock { identity: identity.clone(), name: name.to_owned() };
        let bucket = format!("knocks {}", network_of(address));
        let knocked = match self.rest_limiter.minute(Instant::now(), bucket, KNOCKS_PER_MINUTE_MAX)
        {
            Ok(()) => self.change_admission(room, action).await,
            Err(limited) => Err(limited),
        };
        // A place that was not renewed is good for a while yet.
        if until.is_some() { Ok(()) } else { knocked }
    }

    /// Submits a command about admission to a room.
    pub(crate) async fn change_admission(
        &self,
        room: &RoomName,
        action: AdmissionAction,
    ) -> Result<(), Error> {
        let changed =
            self.submit::<Admissions>(&AdmissionCommand { room: room.clone(), action }).await;
        changed.inspect_err(count_refusal)
    }

    /// Submits a command about the hosting of a meeting.
    pub(crate) async fn change_hosting(
        &self,
        room: &RoomName,
        action: HostingAction,
    ) -> Result<(), Error> {
        let command = HostingCommand { room: room.clone(), action };
        self.submit::<Hosting>(&command).await.inspect_err(count_refusal)
    }

    /// Notes what the token is with which somebody joins. A guest costs no command, and a failure
    /// costs no join.
    pub async fn note_token(&self, caller: &Caller) {
        self.note_role(caller).await;
        self.note_login(caller).await;
    }

    /// Notes by which login a room's owner joins, so that the end of another leaves them inside.
    async fn note_login(&self, caller: &Caller) {
        let Some((room, identity)) = caller.participant_room().zip(caller.identity.as_ref()) else {
            return;
        };
        let source = caller.token.lineage().and_then(|mut lineage| lineage.sources.pop());
        let Some(login) = source.filter(is_login) else { return };
        let is_newest = |own: &Standing| own.logins.last() == Some(&login);
        if !self.log.state().standing(room, identity).is_some_and(is_newest) {
            let action = HostingAction::NoteLogin { identity: identity.clone(), login };
            let _ends_with_any_login = self.change_hosting(room, action).await;
        }
    }

    /// Notes for the others whether somebody is in the call as a host.
    pub(crate) async fn note_role(&self, caller: &Caller) {
        let Some((room, identity)) = caller.participant_room().zip(caller.identity.as_ref()) else {
            return;
        };
        let is_host = caller.grant.room_admin && !caller.is_co_host();
        let is_noted = self.log.state().host_roles(room, identity).by_token == is_host;
        if !is_noted {
            let action = HostingAction::NoteToken { identity: identity.clone(), is_host };
            let _without_badge = self.change_hosting(room, action).await;
        }
    }

    /// Admits a viewer whom a host invites into the call, if the room has an admission record.
    ///
    /// # Errors
    /// The decision cannot be stored.
    pub async fn admit_invited(&self, room: &RoomName, identity: &str) -> Result<(), Error> {
        if self.log.state().admissions.of(room).is_none() {
            return Ok(());
        }
        let action = AdmissionAction::Decide {
            identity: identity.into(),
            admitted: Some(true),
            muted: None,
        };
        self.change_admission(room, action).await?;

        // The token for a breakout room holds only while its bearer is assigned to it. That is not
        // done on acceptance, which the viewer could repeat after a move.
        if self.log.state().meeting(room).main_room() == room {
            return Ok(());
        }
        let action =
            AdmissionAction::Assign { identity: identity.into(), destination: room.clone() };
        self.change_admission(room, action).await
    }

    /// As [`Self::require_admission`] for WHIP and WHEP. The key of an ingress passes: a host made
    /// it.
    ///
    /// # Errors
    /// The token was revoked meanwhile, or as [`Self::require_admission`].
    pub async fn require_admission_with_offer(
        &self,
        caller: &mut Caller,
        room: &RoomName,
        identity: &Identity,
        address: IpAddr,
    ) -> Result<(), Error> {
        if caller.key.is_empty() {
            return Ok(());
        }
        // The token was verified before the offer, which may have been slow to come.
        caller.0.grant.permission = self.authenticator.for_join().current_permission(caller)?;
        self.require_admission(room, identity, &mut caller.0.grant, address).await?;
        self.note_token(caller).await;
        Ok(())
    }
}

fn count_refusal(error: &Error) {
    if matches!(error.code(), ErrorCode::TooMany | ErrorCode::RoomFull) {
        metrics::counter!("stoa_doors_refused_total").increment(1);
    }
}

/// Agents and recorders are sent by a host or a back end, and nobody would expect them to wait.
pub(crate) fn passes_as_host(grant: &Grant) -> bool {
    let is_helper = matches!(grant.kind, ParticipantKind::Agent | ParticipantKind::Egress);
    grant.room_admin || is_helper || grant.permission.recorder
}

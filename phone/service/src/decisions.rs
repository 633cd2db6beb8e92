//! Applies to a call what the hosts of its meeting have decided; see [`ArrivingTelephone`].

use cluster_http::Error;
use proto::{
    error::ErrorCode,
    grant::{Grant, ParticipantKind},
    id::{Identity, RoomName},
    room::{
        LeaveReason, Participant, RoomCommand,
        command::{ParticipantAction, RoomAction},
    },
};
use state_calls::admissions::{
    self, AdmissionAction, AdmissionCommand, Admissions, ArrivingTelephone, TelephoneDecisions,
    Visitor, VisitorStatus,
};
use state_machine::rooms::Rooms;
use state_telephony::sip_calls::{self, Party, Placement, SipCallCommand, SipCalls};

use crate::call::PhoneCall;

impl PhoneCall {
    fn arriving_at(&self, Placement { room, identity, .. }: &Placement) -> ArrivingTelephone {
        let number = self.record.far_number();
        let hidden = number.as_ref().map(|it| self.phone.hidden_number(it.as_str(), room.as_str()));
        ArrivingTelephone {
            room: room.clone(),
            identity: identity.clone(),
            number,
            hidden_identity: hidden.map(|hidden| format!("sip_{hidden}").into()),
            direction: self.record.direction,
            has_come_by_pin: self.meeting_pin.is_some(),
            level: self.phone.log.level(),
        }
    }

    /// Refuses a number that a host keeps out.
    async fn decisions(&self, seat: &Placement) -> Result<TelephoneDecisions, Error> {
        let telephone = self.arriving_at(seat);
        let state = self.phone.log.state();
        let decisions = self.phone.log.read(move |rows| telephone.decisions(&state, rows)).await?;
        Ok(decisions.ok_or(ErrorCode::AdmissionDenied)?)
    }

    /// Those that the number has had in the meeting, the latest first.
    async fn noted_identities(&self, room: &RoomName) -> Result<Vec<Party>, Error> {
        let Some(number) = self.record.far_number() else { return Ok(Vec::new()) };
        let meeting = self.phone.log.state().meeting(room).main_room().clone();
        Ok(self.phone.log.read(move |rows| sip_calls::parties(rows, &meeting, &number)).await?)
    }

    /// See [`sip_calls::is_meeting`].
    async fn is_meeting(&self, room: &RoomName) -> bool {
        let state = self.phone.log.state();
        let room = room.clone();
        self.phone
            .log
            .read(move |rows| sip_calls::is_meeting(&state, rows, &room))
            .await
            .unwrap_or(false)
    }

    /// Applies the decisions of the meeting that the call has just entered. One that reached the
    /// log just before the join has found nobody.
    pub(crate) async fn apply_decisions_inside(&mut self) -> Result<(), Error> {
        // It may have been moved on meanwhile, and is then checked where it arrives.
        let own = self.participant();
        if let Some(member) = &mut self.member {
            member.is_unchecked = own.is_none();
        }
        let Some((seat, own)) = self.record.placement.as_ref().zip(own) else {
            return Ok(());
        };
        // Decisions about the identity are now about this number, also in breakout rooms.
        self.replace_calls_of(seat, vec![seat.identity.clone()]);

        let permission = self.decisions(seat).await?.restrict(&own.permission);
        if permission != own.permission {
            let id = self.record.id.clone();
            let command = SipCallCommand::Restrict {
                id,
                seat: seat.clone(),
                sid: own.sid,
                seen: own.permission,
                permission,
            };
            match (self.phone.node.api.submit::<SipCalls>(&command).await, &mut self.member) {
                (Err(error), Some(member)) if error.code() == ErrorCode::ParticipantNotFound => {
                    member.is_unchecked = true;
                }
                (restricted, _) => _ = restricted?,
            }
        }
        Ok(())
    }

    /// Lets a dialled call that is answered replace the number's others in a meeting. The
    /// extensions of one switchboard are different people.
    pub(crate) async fn replace_calls_on_answer(&self) {
        if let Some(seat) = &self.record.placement
            && self.extension.is_empty()
            && self.is_meeting(&seat.room).await
        {
            let _decisions_reach_both = self.replace_earlier_calls(seat).await;
        }
    }

    /// The grant without what a host has taken. Refuses a number that a host keeps out.
    pub(crate) async fn apply_decisions(
        &self,
        seat: &Placement,
        mut grant: Grant,
    ) -> Result<Grant, Error> {
        let decisions = self.decisions(seat).await?;
        grant.permission = decisions.replace(&grant.permission);
        grant.name = decisions.name.unwrap_or(grant.name);
        Ok(grant)
    }

    /// Empty if the room has no admission record.
    async fn visitors(
        &self,
        room: &RoomName,
        identities: Vec<Identity>,
    ) -> Result<Vec<Visitor>, Error> {
        let Some(admission) = self.phone.log.state().admissions.of(room).cloned() else {
            return Ok(Vec::new());
        };
        let visitors = self.phone.log.read(move |rows| {
            identities.iter().map(|known| admissions::visitor(rows, &admission, known)).collect()
        });
        Ok(visitors.await?)
    }

    /// Has a meeting remember the caller's present name. Dropping the future does not withdraw the
    /// command.
    pub(crate) async fn store_name(&self, room: &RoomName, identity: &Identity) {
        if self.meeting_pin.is_some() || self.is_meeting(room).await {
            let identity = identity.clone();
            let action = AdmissionAction::Decide { identity, admitted: None, muted: None };
            let command = AdmissionCommand { room: room.clone(), action };
            drop(self.phone.log.submit::<Admissions>(&command));
        }
    }

    /// The breakout room in which the caller belongs, who cannot go there alone. It may have closed
    /// for being empty.
    pub(crate) async fn breakout_of(
        &self,
        placement: &Placement,
    ) -> Result<Option<RoomName>, Error> {
        let Placement { room, identity, .. } = placement;
        let noted = self.noted_identities(room).await?.into_iter().find_map(|party| party.room);
        let state = self.phone.log.state();
        // A host may have assigned the identity before the number's first call.
        let assigned = noted.or_else(|| state.standing(room, identity)?.breakout.clone());
        Ok(assigned.filter(|assigned| state.meeting(room).has_breakout(assigned)))
    }

    /// Whether the number is admitted under another identity, as when its dialled call has dropped.
    pub(crate) async fn is_admitted_as_other(&self, seat: &Placement) -> Result<bool, Error> {
        let noted = self.noted_identities(&seat.room).await?.into_iter();
        let others = noted.filter(|party| !party.is_superseded && party.identity != seat.identity);
        let visitors = self.visitors(&seat.room, others.map(|party| party.identity).collect());
        let visitors = visitors.await?;

        // A call whose signal is lost stays inside for a while.
        let state = self.phone.log.state();
        let is_inside = |identity: &Identity| {
            let found = state.meeting(&seat.room).session(identity);
            found.is_some_and(|who| who.kind == ParticipantKind::Sip)
        };
        Ok(visitors
            .iter()
            .any(|it| it.status == VisitorStatus::Admitted || is_inside(&it.identity)))
    }

    /// Hangs up the number's other calls in the meeting. A join replaces only that of the same
    /// identity in the same room.
    pub(crate) async fn replace_earlier_calls(&self, seat: &Placement) -> Result<(), Error> {
        let telephone = self.arriving_at(seat);
        let state = self.phone.log.state();
        let held = self.phone.log.read(move |rows| telephone.identities(&state, rows)).await?;
        self.replace_calls_of(seat, held);
        Ok(())
    }

    /// Hangs up the meeting's earlier calls that have one of these identities. Two that are
    /// answered together would otherwise end each other.
    fn replace_calls_of(&self, seat: &Placement, identities: Vec<Identity>) {
        let Placement { room, identity, .. } = seat;
        let Some(own) = self.participant() else { return };
        let is_earlier = |other: &Participant| {
            other.kind == ParticipantKind::Sip
                && (other.joined_at, &other.sid) < (own.joined_at, &own.sid)
        };
        let state = self.phone.log.state();

        for known in identities {
            for (other, earlier) in state.meeting(room).sessions(&known) {
                if (other == room && known == *identity) || !is_earlier(earlier) {
                    continue;
                }
                let action = RoomAction::Participant {
                    identity: known.clone(),
                    sid: Some(earlier.sid.clone()),
                    action: ParticipantAction::Leave { reason: LeaveReason::DuplicateIdentity },
                };
                drop(self.phone.log.submit::<Rooms>(&RoomCommand { room: other.clone(), action }));
            }
        }
    }
}

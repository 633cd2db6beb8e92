//! Holds a room's token against the standings of its bearer and of what it was derived from.

use platform_auth::{
    AuthError, Claims, JOB_CLAIM, LEEWAY_S, SESSION_CLAIM, Token,
    invite_link::Role,
    lineage::{AccountSource, Lineage, SOURCES_MAX},
};
use proto::{
    egress::Egress,
    error::{ErrorCode, NodeError},
    grant::Permission,
    id::{EgressId, Identity, RoomName},
    room::{Participant, command::TokenDates},
};
use state_machine::{
    State,
    agent_model::JobKey,
    meeting::Whereabouts,
    standings::{Derivation, Lapse, RoomCredential},
};

use super::{
    Authenticator, co_hosts, grants,
    provenance::{URL_MAKERS_CLAIM, VOUCHER_CLAIM},
};
use crate::Error;

impl Authenticator {
    /// The same for a knock, whose own answer says that somebody is kept out.
    #[must_use]
    pub fn for_knock(&self) -> Self {
        Self { is_for_knock: true, ..self.for_join() }
    }

    /// The same for a join, which must then pass the lock and the waiting room.
    #[must_use]
    pub fn for_join(&self) -> Self {
        Self { is_for_join: true, ..self.clone() }
    }

    /// What the bearer of a token may do in its room now. If Stoa has signed it, a host may have
    /// changed that since.
    ///
    /// # Errors
    /// As [`Self::check_not_revoked`].
    pub fn current_permission(&self, claims: &Claims) -> Result<Permission, Error> {
        self.check_not_revoked(claims)?;

        let state = self.log.state();
        let person = claims.grant.room.as_ref().zip(claims.identity.as_ref());
        let standing = person.and_then(|(room, identity)| state.standing(room, identity));
        let changed = standing.and_then(|standing| standing.permission.as_ref());
        let changed =
            changed.filter(|_| claims.grant.room_join && claims.token.lineage().is_some());
        Ok(changed.unwrap_or(&claims.grant.permission).clone())
    }

    /// Whether Stoa has signed this token for somebody who is no host, and is in no room of its
    /// meeting now. Nobody sees such a guest, so they may read nothing that is written there.
    #[must_use]
    pub fn is_absent_guest(&self, claims: &Claims) -> bool {
        let Some((room, bearer)) = claims.grant.room.as_ref().zip(claims.identity.as_ref()) else {
            return false;
        };
        claims.grant.room_join
            && !self.is_host(claims)
            && !self.log.state().meeting(room).contains(bearer)
            && claims.token.lineage().is_some()
    }

    /// Refuses an [absent guest](Self::is_absent_guest).
    ///
    /// # Errors
    /// `ParticipantNotFound`.
    pub fn check_attendance(&self, claims: &Claims) -> Result<(), Error> {
        if self.is_absent_guest(claims) {
            let message = "a guest must join the call first";
            return Err(Error::Refused(NodeError::new(ErrorCode::ParticipantNotFound, message)));
        }
        Ok(())
    }

    /// The lineage of a token that is made for a caller, or through the caller's link.
    ///
    /// # Errors
    /// The caller's own token has ended meanwhile, or has come through too many links.
    pub fn lineage_from(&self, caller: &Claims) -> Result<Lineage, Error> {
        // An ending between the check and the reading of `seen` would be missed.
        let state = self.log.state();
        self.check_standing(&state, caller)?;

        let mut lineage = caller.token.lineage().unwrap_or_default();
        lineage.account = None;
        // This node may be behind the one that has made the caller's token.
        lineage.seen = lineage.seen.max(state.standings.last_ending());
        lineage.link_exp = Role::of(caller).map(|_| caller.expires_at_s);
        lineage.knocked_at = Role::of(caller).map(|_| self.clock.now().as_secs());
        if caller.grant.room_join && lineage.sources.len() >= SOURCES_MAX {
            return Err(Error::TooMany {
                what: "links and hosts before this one",
                limit: SOURCES_MAX,
            });
        }
        if caller.grant.room_join || Role::of(caller).is_some() {
            lineage.sources.extend(caller.identity.clone());
        }
        Ok(lineage)
    }

    /// What replaces the token of somebody who has been `moved` into a room, if an earlier removal
    /// from there would end it. A move does not overrule a host who keeps them out.
    #[must_use]
    pub fn readmit(&self, token: &Token, room: &RoomName, moved: &Participant) -> Option<Token> {
        let state = self.log.state();
        let Participant { identity, sid, joined_at, .. } = moved;
        // If they are gone, the removal may have come after the move.
        let is_there = state.rooms.participant(room, identity).is_some_and(|who| who.sid == *sid);
        if !is_there || state.is_kept_out(room, identity) {
            return None;
        }

        let removed = state.standing(room, identity).and_then(|own| own.ended_at);
        let has_ended = token
            .lineage()
            .is_some_and(|lineage| removed > Some(lineage.seen) && removed != lineage.overruled);
        let expires_at_s = token.exp.unwrap_or_default();
        let dates = TokenDates { issued_at_s: token.issued_at_s(), expires_at_s };
        let is_revoked = state.revoked_tokens(room, identity).contains(&dates);

        // No later than the join, so that the next removal revokes it. Log time can be ahead.
        let moved_at_s = self.clock.now().min(*joined_at).as_secs();
        (has_ended || is_revoked).then(|| token.readmitted(moved_at_s, removed))
    }

    /// Whether this is the token of a verified name whose account or login has ended.
    #[must_use]
    pub fn has_account_ended(&self, token: &Token) -> bool {
        let lineage = token.lineage();
        let holds = lineage.and_then(|lineage| self.account_holds(&lineage.account?).ok());
        holds == Some(false)
    }

    /// Refuses the token of a verified name if its account or its login has ended.
    fn check_account(&self, lineage: Option<&Lineage>) -> Result<(), Error> {
        let Some(source) = lineage.and_then(|lineage| lineage.account.as_ref()) else {
            return Ok(());
        };
        if self.account_holds(source)? { Ok(()) } else { Err(AuthError::AccountEnded.into()) }
    }

    fn account_holds(&self, source: &AccountSource) -> Result<bool, Error> {
        let mut account = None;
        self.log
            .view(&mut |rows| account = state_machine::chat_table::account(rows, &source.user))?;
        Ok(account.is_some_and(|account| source.holds_in(&account)))
    }

    pub(super) fn check_standing(&self, state: &State, claims: &Claims) -> Result<(), Error> {
        let (Some(room), Some(identity)) = (&claims.grant.room, &claims.identity) else {
            return Ok(());
        };

        // The role has ended since the request was let in. A join goes on as that of a guest.
        let is_host = co_hosts::has_host_role(state, claims);
        if claims.is_co_host() && !is_host && !self.is_for_join {
            return Err(Error::GrantMissing("roomAdmin"));
        }

        let claim = |name| claims.token.other.get(name).and_then(|claim| claim.as_str());
        if let Some(id) = claim(JOB_CLAIM) {
            let job = JobKey { room: room.clone(), id: id.to_owned() };
            if state.is_job_over(&job, identity, claim(SESSION_CLAIM), self.log.log_time()) {
                return Err(AuthError::JobOver.into());
            }
        }

        // A knock in a link's last second leaves time to join.
        let has_passed = |at_s: u64| at_s.saturating_add(LEEWAY_S) < self.clock.now().as_secs();
        let is_over = |id: &EgressId| !state.egresses.egress(id).is_some_and(Egress::is_on_air);

        let lineage = claims.token.lineage();
        self.check_account(lineage.as_ref())?;
        // Being in the call spares nobody the end of a key or an operator.
        let is_derived =
            lineage.is_some() || claim(VOUCHER_CLAIM).or_else(|| claim(URL_MAKERS_CLAIM)).is_some();
        if is_derived && self.provenance(claims).has_ended(state) {
            return Err(AuthError::LinkEnded.into());
        }

        let derivation = lineage.as_ref().map(|lineage| Derivation {
            seen: lineage.seen,
            overruled: lineage.overruled,
            sources: &lineage.sources,
            has_offer_lapsed: lineage.link_exp.is_some_and(has_passed)
                || lineage.broadcast.as_ref().is_some_and(is_over),
            has_issuer_ended: lineage.operator.as_ref().is_some_and(|operator| {
                state.operators.has_lost_rights_since(&operator.name, operator.since_s)
            }) || lineage
                .key
                .as_ref()
                .is_some_and(|key| !self.keys.has_source(key)),
        });
        if derivation.is_some_and(|derivation| has_stream_source_ended(state, room, derivation)) {
            return Err(AuthError::LinkEnded.into());
        }
        let credential = RoomCredential {
            room,
            identity,
            dates: claims.dates(),
            may_join: claims.grant.room_join,
            is_host,
            is_of_breakout_visit: claims.token.is_of_breakout_visit(),
            derivation,
        };

        let is_guest = lineage.is_some() && credential.may_join && !credential.is_host;
        let must_be_seen = is_guest && !self.is_for_join;
        match state.check_credential(&credential) {
            Ok(()) if must_be_seen && is_unseen(state, room, identity, &claims.token) => {
                Err(Error::Refused(ErrorCode::AwaitingAdmission.into()))
            }
            Ok(()) => Ok(()),
            // A viewer remains a viewer when it is removed from the call.
            Err(_) if grants::is_viewer_pass(claims) => Ok(()),
            Err(Lapse::KeptOut) if self.is_for_knock => Ok(()),
            Err(Lapse::KeptOut) => Err(Error::Refused(ErrorCode::AdmissionDenied.into())),
            Err(Lapse::Removed) if Role::of(claims).is_none() => Err(AuthError::Revoked.into()),
            Err(Lapse::Removed | Lapse::SourceEnded) => Err(AuthError::LinkEnded.into()),
            Err(Lapse::LeftBreakout) => Err(AuthError::LeftBreakout.into()),
        }
    }
}

/// Whether a token for a stream came through a link, a person or an operator that has ended since.
/// Nobody looks into the call of a stream's name, so being in it spares nobody.
fn has_stream_source_ended(state: &State, room: &RoomName, derivation: Derivation<'_>) -> bool {
    let has_ended = |source: &Identity| {
        state.standing(room, source).is_some_and(|own| own.ended_at > Some(derivation.seen))
    };
    room.as_str().starts_with(RoomName::STREAM_PREFIX)
        && (derivation.has_issuer_ended
            || derivation.has_offer_lapsed
            || derivation.sources.iter().any(has_ended))
}

/// Whether a guest has a token from before a meeting with a lock or a waiting room, and has not
/// been in its call. The hosts see that guest in no list, and so could not remove them.
fn is_unseen(state: &State, room: &RoomName, guest: &Identity, token: &Token) -> bool {
    let Some(admission) = state.admissions.of(room) else { return false };
    let meeting = state.meeting(room);
    // Only the visits of minted identities are remembered.
    if !meeting.is_guarded() || !guest.is_minted() {
        return false;
    }

    // No token is dated back by more than this.
    let latest_s = token.issued_at_s().unwrap_or_default().saturating_add(LEEWAY_S + 1);
    let knocked_at_s = token.lineage().and_then(|lineage| lineage.knocked_at).unwrap_or(latest_s);
    let boundary = meeting.opened_at().or(admission.closed_at);
    let is_earlier = boundary.is_none_or(|at| knocked_at_s < at.as_secs());
    is_earlier && meeting.whereabouts(guest) == Whereabouts::Outside
}

//! Whether a new egress is on air, and the name of its stream.
//!
//! Whoever has a stream's URL is its audience, so a name is used again only for the same audience.

use cluster_http::{Caller, Error};
use platform_auth::{invite_link, secret::Secret};
use platform_http::protojson::pb;
use proto::{
    egress::{
        Egress, EgressSpec, EgressState, EndReason, Reject,
        command::StreamNaming,
        model::{NAME_RESERVED_FOR, is_off_air},
    },
    error::NodeError,
    id::{EgressId, RoomName, StreamName},
};

use crate::{
    routes::{LiveApi, api::egress::is_minted},
    stream_api::StreamClient,
};

/// A request to start an egress.
pub(super) struct NewEgress<'a> {
    pub(super) caller: &'a Caller,
    pub(super) id: &'a EgressId,
    pub(super) room: &'a RoomName,
    pub(super) given: &'a pb::BypassSpec,
    pub(super) spec: &'a EgressSpec,
}

impl NewEgress<'_> {
    /// How its stream is named.
    pub(super) fn naming(
        &self,
        api: &LiveApi,
        client: &StreamClient<'_>,
    ) -> Result<StreamNaming, Error> {
        if let Some(name) = self.given.stream.as_deref() {
            return self.chosen_name(api, name.into(), client).map(StreamNaming::Exactly);
        }

        let is_on_air = self.is_on_air();
        let state = api.log.state();
        let earlier = || state.egresses.of_room(self.room).rev();
        let Some(newest) = earlier().find(|egress| !egress.spec.ends_with_room()) else {
            return Ok(StreamNaming::Again { or: api.stream_name(self.room, is_on_air) });
        };

        let is_repeated = state.egresses.egress(self.id).is_some();
        let last_broadcast = earlier().find(|egress| egress.is_broadcast()).filter(|_| is_on_air);
        // Its name must not be submitted: a stop that comes first would hand it to this one.
        let rival = if is_on_air { last_broadcast } else { Some(newest) };
        if let Some(rival) = rival.filter(|rival| rival.runs() && !is_repeated) {
            return Err(
                NodeError::from(Reject::AlreadyLive { stream: rival.stream.clone() }).into()
            );
        }

        let name = match last_broadcast.filter(|last| last.runs() || self.resumes(api, last)) {
            Some(last) => last.stream.clone(),
            None => self.name_after(api, newest)?,
        };
        Ok(StreamNaming::Exactly(name))
    }

    fn chosen_name(
        &self,
        api: &LiveApi,
        name: StreamName,
        client: &StreamClient<'_>,
    ) -> Result<StreamName, Error> {
        if self.given.on_air == Some(false) {
            return Err(Error::field(
                "stream",
                "an egress that is not on air gets a name of its own",
            ));
        }
        if is_off_air(name.as_str()) {
            return Err(Error::field(
                "stream",
                "names that begin with stoa.rec. are for recordings",
            ));
        }
        api.check_stream_name(self.caller, &name, client)?;
        Ok(name)
    }

    /// Tokens that a back end signs may stream and record in one request, as in every release.
    fn is_on_air(&self) -> bool {
        let by_default = !(self.only_records() && invite_link::came_by_link(self.caller));
        self.given.on_air.unwrap_or(by_default)
    }

    /// Whether it asks for a recording, and for nothing that suggests an audience.
    const fn only_records(&self) -> bool {
        self.spec.recording.is_some() && self.spec.targets.is_empty() && self.given.on_air.is_none()
    }

    /// Whether it goes on under the URLs of the room's last broadcast, which has ended.
    fn resumes(&self, api: &LiveApi, last: &Egress) -> bool {
        let state = api.log.state();
        // The viewers of one meeting must not get the next call in a room of that name.
        let opened_at = state.rooms.room(self.room).map(|room| room.created_at);
        let is_of_this_meeting = opened_at.is_some_and(|at| at <= last.created_at);
        if last.spec.joins_show || !is_of_this_meeting {
            return false;
        }

        let may_mean_recording = self.only_records() && last.spec.recording.is_none();
        if self.caller.participant_room().is_none() {
            return !may_mean_recording;
        }
        // Programs that know nothing of `onAir` count on the name, with any token of their own.
        let is_released_request =
            self.given.on_air.is_none() && !invite_link::came_by_link(self.caller);
        if is_released_request && !self.only_records() {
            return true;
        }

        let has_broken =
            !matches!(last.state, EgressState::Ended(EndReason::Stopped | EndReason::RoomClosed));
        // A back end that chose the name hands out its URLs itself.
        let keeps_audience = has_broken || !is_minted(&state.applications, &last.stream);
        keeps_audience && !may_mean_recording
    }

    /// A name that cannot be guessed. Two hosts who start at once get the same one, so that the
    /// state machine refuses the second.
    fn name_after(&self, api: &LiveApi, newest: &Egress) -> Result<StreamName, Error> {
        let secret = api.keys.secret(&self.caller.key).ok_or(Error::Internal)?;
        // A recording that runs for long is the newest again once its successor is forgotten.
        let period = api.clock.now().as_secs() / NAME_RESERVED_FOR.as_secs();
        let parts = [newest.id.as_str().as_bytes(), &period.to_be_bytes()];

        let mac = Secret::from(secret).mac("stream name", &parts);
        let bits = mac.first_chunk().copied().map(u64::from_be_bytes).ok_or(Error::Internal)?;
        Ok(api.minted_stream_name(self.room, bits, self.is_on_air()))
    }
}

//! Egress logic shared by REST and the server API: ids, commands, playback URLs.

use axum::http::{HeaderMap, header};
use cluster_http::{Caller, Error, Provenance};
use proto::{
    application::without_prefix,
    egress::{
        Egress, EgressCommand, EgressSpec, Reject,
        command::{EgressAction, Quota, Start, StreamNaming},
        model::{OFF_AIR_PREFIX, is_off_air},
        spec::is_plain_name,
    },
    error::{ErrorCode, NodeError},
    id::{EgressId, RoomName, StreamName},
};
use state_calls::shares::ParticipantEgresses;
use state_machine::{
    application_table::ApplicationTable,
    egress::{Egresses, KEPT_OF_MEETING_MAX},
};
use state_streams::stream_sessions::{self, Session, SessionState, Video};

use super::{
    LiveApi,
    recording_names::may_pass_for_another_stream,
    shares::{by_user, user_of},
};
use crate::stream_api::StreamClient;

/// Most attempts of an unversioned update that conflicts with concurrent ones.
const CHANGES_MAX: u32 = 8;
/// Digits of ids: as many letters as digits of base 58, so that none is more likely.
const DIGITS: &[u8] = b"123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";

/// Playback URLs of a stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PlaybackUrls {
    pub(crate) rtmp: String,
    pub(crate) flv: String,
    pub(crate) hls: String,
    pub(crate) whep: String,
}

/// The address that a request was sent to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Host<'a> {
    /// `http` or `https`.
    pub(crate) scheme: &'static str,
    /// With the port.
    pub(crate) authority: &'a str,
    /// Without it.
    pub(crate) name: &'a str,
}

/// An id made of 96 bits that are random, or that come of an idempotency key.
pub fn egress_id(bits: [u8; 12]) -> EgressId {
    minted("MX_", &bits).into()
}

/// Letters and digits made of bytes.
pub(crate) fn minted(prefix: &str, bytes: &[u8]) -> String {
    let digit = |byte: &u8| DIGITS.get(usize::from(*byte) % DIGITS.len()).copied().map(char::from);
    prefix.chars().chain(bytes.iter().filter_map(digit)).collect()
}

/// Whether the name of a broadcast has the form of a minted one, and so was not chosen.
pub(crate) fn is_minted(applications: &ApplicationTable, name: &StreamName) -> bool {
    let name =
        applications.owner(name.as_str()).map_or(name.as_str(), |_| without_prefix(name.as_str()));
    name.len() == 16 && name.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn count<'a>(egresses: impl Iterator<Item = &'a Egress>) -> u32 {
    u32::try_from(egresses.count()).unwrap_or(u32::MAX)
}

/// Whether a token is that of a participant whom no back end has given `roomRecord`.
fn is_bound_to_meeting(caller: &Caller) -> bool {
    caller.participant_room().is_some() && !caller.grant.room_record
}

/// Whether nothing of an egress reaches a place that its starter has chosen, or can play.
fn only_records_off_air(Start { stream, spec, .. }: &Start) -> bool {
    let (StreamNaming::Exactly(name) | StreamNaming::Again { or: name }) = stream;
    is_off_air(name.as_str())
        && spec.targets.is_empty()
        && spec.exports.is_empty()
        && spec.webhooks.is_empty()
}

/// The names of recordings belong to the whole cluster too.
fn check_recording_names(caller: &Caller, spec: &EgressSpec) -> Result<(), Error> {
    if caller.grant.room.is_some()
        && spec.recording.as_ref().is_some_and(may_pass_for_another_stream)
    {
        let message = "recording.names: a token for one room cannot name files as those of a stream \
                       are named, NAME_start_end; put - before the times, or omit names";
        return Err(NodeError::new(ErrorCode::StreamDenied, message).into());
    }
    Ok(())
}

impl LiveApi {
    /// A random name for the stream of a room's egress.
    #[must_use]
    pub fn stream_name(&self, room: &RoomName, is_on_air: bool) -> StreamName {
        self.minted_stream_name(room, rand::random(), is_on_air)
    }

    /// The name that random bits give such a stream. It has the room's owner.
    pub(crate) fn minted_stream_name(
        &self,
        room: &RoomName,
        bits: u64,
        is_on_air: bool,
    ) -> StreamName {
        let mark = if is_on_air { "" } else { OFF_AIR_PREFIX };
        let prefix = self.log.state().applications.prefix_of(room.as_str());
        format!("{mark}{prefix}{bits:016x}").into()
    }

    /// Checks a stream name that a caller has chosen. Names belong to the whole cluster, and an
    /// egress both publishes under its name and reveals signed URLs for it. So a room's token may
    /// choose only a name that it sees in the room, or one that it could publish under anyway.
    pub(crate) fn check_stream_name(
        &self,
        caller: &Caller,
        stream: &StreamName,
        client: &StreamClient<'_>,
    ) -> Result<(), Error> {
        caller.reach().require(stream.as_str())?;
        let (Some(room), Some(origin)) = (&caller.grant.room, &self.config.origin) else {
            return Ok(());
        };
        // The state machine says what is wrong with an invalid name.
        let is_invalid = !is_plain_name(stream.as_str());
        let owns = |one: &Egress| one.stream == *stream && !one.spec.joins_show;
        let is_own = self.egresses_for(caller, Some(room)).iter().any(owns);
        if is_invalid || is_own || origin.may_own(stream, client) {
            return Ok(());
        }
        let message = "stream: a token for one room needs the name's push signature (txSecret and \
                       txTime) in the query; omit stream to get a name";
        Err(NodeError::new(ErrorCode::StreamDenied, message).into())
    }

    /// Whether an egress that `may_join` a show has one to join under this name. For any other, it
    /// refuses a name that an encoder, or anything else but an egress, publishes. Between egresses
    /// the state machine decides.
    pub(crate) async fn joins_show(
        &self,
        stream: &StreamName,
        may_join: bool,
    ) -> Result<bool, Error> {
        let Some(Session { state, feed, .. }) = self.open_session(stream.as_str()).await? else {
            return Ok(false);
        };
        if may_join && feed.takes_inputs() {
            return Ok(true);
        }

        // A switched show stays its back end's while it is between two sources.
        let protocol = feed.source.as_ref().map_or("its failover", |source| &source.protocol);
        if feed.input.is_none() {
            // A session hears of its end a moment after the nodes do.
            let mut streams = self.config.origin.iter().flat_map(|origin| origin.streams());
            let is_live = state == SessionState::Live
                && streams.any(|known| known.live && known.name == *stream);
            if !is_live || protocol == "egress" {
                return Ok(false);
            }
        }
        let message = format!("stream: {stream} is live, by {protocol}; use another name");
        Err(NodeError::new(ErrorCode::StreamBusy, message).into())
    }

    /// The video that a show sends now, if an egress could join it.
    pub(crate) async fn video_of_show(&self, stream: &str) -> Result<Option<Video>, Error> {
        let show = self.open_session(stream).await?.filter(|it| it.feed.takes_inputs());
        Ok(show.and_then(|it| it.feed.video).filter(|video| video.width > 0))
    }

    async fn open_session(&self, stream: &str) -> Result<Option<Session>, Error> {
        let name = stream.to_owned();
        let session = self.log.read(move |rows| stream_sessions::session(rows, &name)).await?;
        Ok(session.filter(|it| !matches!(it.state, SessionState::Ended { .. })))
    }

    /// Refuses the name of another room's egress that has ended. Its audience still has the URLs.
    fn check_unreserved(&self, room: &RoomName, stream: &StreamName) -> Result<(), NodeError> {
        let reserves = |one: &Egress| one.stream == *stream && one.room != *room && !one.runs();
        if self.log.state().egresses.egresses().any(reserves) {
            return Err(Reject::StreamReserved { stream: stream.clone() }.into());
        }
        Ok(())
    }

    /// Starts an egress for a caller whose grants and choice of name were checked. The spec's
    /// `joins_show` allows it to join, which it does if there is a show of that name.
    ///
    /// # Errors
    /// The spec is invalid, the name is taken, or a quota is used up.
    pub async fn start_egress(
        &self,
        caller: &Caller,
        id: EgressId,
        room: RoomName,
        stream: StreamNaming,
        mut spec: EgressSpec,
    ) -> Result<Egress, Error> {
        if spec.passthrough.is_none() {
            self.config.require_mixer()?;
        }
        check_recording_names(caller, &spec)?;
        let is_repeated = self.log.state().egresses.egress(&id).is_some();
        let may_join = std::mem::take(&mut spec.joins_show);
        if let (StreamNaming::Exactly(name), false) = (&stream, is_repeated) {
            // Only a back end decides what the audience of another room or an encoder sees.
            let is_back_end = caller.grant.room.is_none();
            if !is_back_end {
                self.check_unreserved(&room, name)?;
            }
            spec.joins_show = self.joins_show(name, may_join && is_back_end).await?;
        }
        let account = caller.key.clone();
        spec.targets = self.store_targets(&account, &spec.targets, &[]).await?;
        if let Some(selection) = &spec.selection {
            self.rooms.await_selection(&room, selection).await;
        }

        let start = Box::new(Start { room, stream, account, spec, quota: self.config.quota });
        if caller.grant.room.is_none() {
            let provenance = self.authenticator.provenance(caller);
            return self.change_egress(&provenance, id, EgressAction::Start(start)).await;
        }
        self.start_within_share(caller, id, start).await.inspect_err(|error| {
            if error.code() == ErrorCode::TooManyMixes {
                metrics::counter!("stoa_egress_room_limited_total").increment(1);
            }
        })
    }

    /// Starts an egress for a token that names its room.
    async fn start_within_share(
        &self,
        caller: &Caller,
        id: EgressId,
        mut start: Box<Start>,
    ) -> Result<Egress, Error> {
        // A recording gives a removed host nothing, and the others want the rest of the meeting.
        let provenance = if only_records_off_air(&start) {
            self.authenticator.provenance(caller)
        } else {
            self.provenance_with_participant(caller)
        };
        let Some(user) = user_of(caller) else {
            start.quota = self.share_of_room(caller, &id, &start)?;
            return self.change_egress(&provenance, id, EgressAction::Start(start)).await;
        };

        let command = EgressCommand { egress: id, action: EgressAction::Start(start) };
        let command = by_user(caller, user, command);
        let started = self.submit_for::<ParticipantEgresses>(&provenance, &command).await?;
        Ok(*started.ok_or(Error::NotFound)?)
    }

    /// The quota that leaves half of the API key's egresses to other rooms. The state machine
    /// enforces it, so concurrent requests cannot exceed it. It is for a back end's token of one
    /// room.
    fn share_of_room(&self, caller: &Caller, id: &EgressId, start: &Start) -> Result<Quota, Error> {
        let state = self.log.state();
        // A participant can have a token for each breakout room.
        let is_own = |egress: &Egress| match caller.participant_room() {
            Some(room) => egress.room.shares_meeting_with(room),
            None => egress.room == start.room,
        };
        let of_room = || state.egresses.egresses().filter(|egress| is_own(egress));
        let adds_one = match &start.stream {
            StreamNaming::Exactly(name) => of_room().all(|one| one.stream != *name),
            StreamNaming::Again { .. } => false,
        };
        let is_repeated = state.egresses.egress(id).is_some();
        if adds_one && !is_repeated && of_room().count() >= KEPT_OF_MEETING_MAX {
            let message = format!(
                "the room has {KEPT_OF_MEETING_MAX} egresses that run or ended within the last hour"
            );
            return Err(NodeError::new(ErrorCode::TooManyMixes, message).into());
        }

        let is_elsewhere =
            |one: &&Egress| one.runs() && one.account == start.account && !is_own(one);
        let elsewhere = count(state.egresses.egresses().filter(is_elsewhere));
        let of_key = start.quota.egresses;
        let egresses = of_key.min(elsewhere.saturating_add(of_key.div_ceil(2)));
        Ok(Quota { egresses, ..start.quota })
    }

    /// Stops an egress and returns it.
    ///
    /// # Errors
    /// There is no such egress.
    pub async fn stop_egress(&self, id: EgressId) -> Result<Egress, Error> {
        self.change_egress(&Provenance::default(), id, EgressAction::Stop).await
    }

    /// Applies an egress command and returns the new state.
    async fn change_egress(
        &self,
        provenance: &Provenance,
        egress: EgressId,
        action: EgressAction,
    ) -> Result<Egress, Error> {
        let command = EgressCommand { egress, action };
        let changed = self.submit_for::<Egresses>(provenance, &command).await?;
        let missing = || NodeError::from(Reject::EgressNotFound { egress: command.egress });
        Ok(*changed.ok_or_else(missing)?)
    }

    /// The egresses of a room, the newest last, or of all, as far as a caller may see them.
    pub fn egresses_for(&self, caller: &Caller, room: Option<&RoomName>) -> Vec<Egress> {
        let mut egresses = self.egresses(room);
        egresses.retain(|egress| {
            caller.reaches(egress.room.as_str()) && self.is_visible(caller, egress)
        });
        egresses
    }

    /// A participant sees an egress that has ended only in the meeting in which it ran. Its name
    /// and its files lead to what was recorded.
    pub(crate) fn is_visible(&self, caller: &Caller, egress: &Egress) -> bool {
        if egress.runs() || !is_bound_to_meeting(caller) {
            return true;
        }
        let opened_at = self.log.state().meeting(&egress.room).opened_at();
        opened_at.is_some_and(|at| egress.created_at >= at || egress.since > at)
    }

    /// The egresses of a room, the newest last, or of all.
    pub(crate) fn egresses(&self, room: Option<&RoomName>) -> Vec<Egress> {
        let egresses = &self.log.state().egresses;
        match room {
            Some(room) => egresses.of_room(room).cloned().collect(),
            None => egresses.egresses().cloned().collect(),
        }
    }

    /// Updates the spec of an egress that was just read. Without a version, concurrent changes are
    /// preserved. `change` sees the targets with their stream keys.
    ///
    /// # Errors
    /// `change` fails, the new spec is invalid, or the egress has ended or has another version.
    pub async fn update_egress_spec(
        &self,
        caller: &Caller,
        mut egress: Egress,
        version: Option<u32>,
        change: impl Fn(&mut EgressSpec) -> Result<(), Error>,
    ) -> Result<Egress, Error> {
        let provenance = self.provenance_with_participant(caller);
        let mut changes = 0;
        loop {
            let mut spec = egress.spec.clone();
            let before = self.open_targets(&spec.targets);
            spec.targets = before.iter().map(|target| target.plain.clone()).collect();
            change(&mut spec)?;
            if spec.recording != egress.spec.recording {
                check_recording_names(caller, &spec)?;
            }
            spec.targets = self.store_targets(&caller.key, &spec.targets, &before).await?;

            let of = version.unwrap_or(egress.version);
            let update = EgressAction::Update { version: Some(of), spec: Box::new(spec) };
            changes += 1;
            match self.change_egress(&provenance, egress.id.clone(), update).await {
                Err(error)
                    if error.code() == ErrorCode::MixChanged
                        && version.is_none()
                        && changes < CHANGES_MAX => {}
                answer => return answer,
            }
            egress =
                self.log.state().egresses.egress(&egress.id).cloned().ok_or(Error::NotFound)?;
        }
    }

    /// The address that a request was sent to.
    pub(crate) fn host<'a>(&self, headers: &'a HeaderMap) -> Host<'a> {
        let text = |name| headers.get(name).and_then(|value| value.to_str().ok());
        let authority = text(header::HOST).unwrap_or("localhost");
        let proto = text(header::HeaderName::from_static("x-forwarded-proto"));
        let is_secure =
            cluster_http::handoff::is_tls(headers) || (self.behind_proxy && proto == Some("https"));
        // An IPv6 address has colons of its own, in brackets.
        let name = match authority.rsplit_once(':') {
            Some((name, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => name,
            Some(_) | None => authority,
        };
        Host { scheme: if is_secure { "https" } else { "http" }, authority, name }
    }

    /// Playback URLs of an egress. Once it has ended, they would open only its recordings.
    pub(crate) fn playback_of(
        &self,
        caller: &Caller,
        headers: &HeaderMap,
        egress: &Egress,
    ) -> PlaybackUrls {
        if !egress.runs() && is_bound_to_meeting(caller) {
            return self.playback_signed_at(caller, headers, &egress.stream, 0);
        }
        self.playback(caller, headers, &egress.stream)
    }

    /// Playback URLs of a stream, on the request's host.
    pub(crate) fn playback(
        &self,
        caller: &Caller,
        headers: &HeaderMap,
        stream: &StreamName,
    ) -> PlaybackUrls {
        // A URL would outlast a participant's right to be in the call. Clients expect the fields,
        // so those of a recording are there, and expired in 1970.
        let is_withheld = is_off_air(stream.as_str()) && caller.participant_room().is_some();
        let signed_at_s = if is_withheld { 0 } else { self.clock.now().as_secs() };
        self.playback_signed_at(caller, headers, stream, signed_at_s)
    }

    fn playback_signed_at(
        &self,
        caller: &Caller,
        headers: &HeaderMap,
        stream: &StreamName,
        signed_at_s: u64,
    ) -> PlaybackUrls {
        let Host { scheme: http, authority: host, name } = self.host(headers);
        let prefix = cluster_http::path_prefix::current();
        let maker = self.authenticator.link_maker(caller);
        let query =
            self.config.origin.as_ref().map(|origin| origin.sign(stream, signed_at_s, &maker));
        let query = query.filter(|query| !query.is_empty()).map(|query| format!("?{query}"));
        let query = query.unwrap_or_default();
        PlaybackUrls {
            rtmp: self.config.rtmp_url(name, &format!("live/{stream}{query}")),
            flv: format!("{http}://{host}{prefix}/live/{stream}.flv{query}"),
            hls: format!("{http}://{host}{prefix}/live/{stream}.m3u8{query}"),
            whep: format!("{http}://{host}{prefix}/whep/live/{stream}{query}"),
        }
    }
}

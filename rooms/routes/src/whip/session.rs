//! Task of a WHIP or WHEP resource: joins, negotiates, and handles node events and HTTP requests.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use cluster_http::{Caller, Error};
use proto::{
    grant::Grant,
    id::{Identity, ParticipantSid, RoomName, TrackSid},
    media::Mid,
    room::{
        Device, LeaveReason, Participant, RoomSettings,
        command::{ParticipantAction, TokenDates},
    },
};
use rooms_signal::{
    node_api::{
        ControlLoopRequest, Join, JoinedSession, Pc, PublishIntent, RosterEntry, SessionEvent,
        SessionMessage,
    },
    whip::{
        offer::{Offer, ice_of, restarted},
        sdpfrag::{Fragment, write_fragment},
    },
};
use tokio::{
    sync::{mpsc, oneshot},
    time::{Instant, sleep_until, timeout_at},
};

use super::{
    MediaDirection, PatchOutcome,
    negotiation::Negotiation,
    offered_tracks::{Sources, publication, sending},
    refusal::{left, nothing_published, nothing_taken},
    restart_credentials,
    sessions::SessionGuard,
    track_selection::{Slots, Viewer, something_to_watch},
};
use crate::state::CallState;

/// Most tracks a viewer is remembered to have been refused.
const REFUSED_MAX: usize = 256;

/// A validated WHIP or WHEP request.
pub(super) struct SessionRequest {
    pub(super) direction: MediaDirection,
    pub(super) resource: String,
    pub(super) room: RoomName,
    pub(super) identity: Identity,
    pub(super) publisher: Option<Identity>,
    pub(super) caller: Caller,
    pub(super) grant: Grant,
    pub(super) token: Option<TokenDates>,
    pub(super) create: Option<RoomSettings>,
    pub(super) offer: String,
    pub(super) parsed: Offer,
}

/// A session that is up.
#[derive(Debug)]
pub(super) struct CreatedResource {
    pub(super) answer: String,
    pub(super) etag: String,
}

/// What a request wants of a session.
#[derive(Debug)]
pub(super) enum WhipCommand {
    Patch(Box<Patch>),
    End { reply: oneshot::Sender<()> },
}

/// A trickled fragment.
#[derive(Debug)]
pub(super) struct Patch {
    pub(super) fragment: Fragment,
    pub(super) if_match: Option<String>,
    pub(super) reply: oneshot::Sender<Result<PatchOutcome, Error>>,
}

/// A joined participant.
pub(super) struct WhipResource {
    shared: CallState,
    room: RoomName,
    sid: ParticipantSid,
    events: mpsc::Receiver<SessionEvent>,
    negotiation: Negotiation,
    /// Announced tracks the node has not accepted yet.
    unaccepted: BTreeSet<String>,
    /// Tracks the node accepted, by the client's id.
    published: HashMap<String, TrackSid>,
    /// Sections the node refused to receive on.
    refused: BTreeSet<Mid>,
    viewer: Option<Viewer>,
    roster: BTreeMap<ParticipantSid, Participant>,
    /// Nothing of it is left, so it should end.
    done: bool,
    /// The node ended it.
    over: bool,
}

impl WhipResource {
    /// Runs a session from its first offer to its end. Reports through `reply` whether it came up.
    pub(super) async fn run(
        shared: CallState,
        request: SessionRequest,
        seat: SessionGuard,
        mut commands: mpsc::Receiver<WhipCommand>,
        reply: oneshot::Sender<Result<CreatedResource, Error>>,
    ) {
        let mut session = match Self::join(shared, &request).await {
            Ok(session) => session,
            Err(error) => {
                let _ = reply.send(Err(error));
                return;
            }
        };
        tracing::info!(room = %request.room, identity = %request.identity, participant = %session.sid, direction = ?request.direction, "WHIP/WHEP session opened");
        let opened = session.establish(&request).await;
        let good = opened.is_ok();
        if good {
            session.shared.start_auto_egress_of_token(&request.caller, &request.room);
        }
        // A client that hung up meanwhile will not come back for its session.
        if reply.send(opened).is_ok() && good {
            session.serve(&request.caller, &mut commands).await;
        }
        drop(seat);
        session.leave().await;
    }

    async fn join(shared: CallState, request: &SessionRequest) -> Result<Self, Error> {
        let slots = Slots::of(&request.parsed);
        let viewer = (request.direction == MediaDirection::Whep).then(|| Viewer {
            identity: request.identity.clone(),
            whose: request.publisher.clone(),
            slots,
            codecs: request.parsed.sections.iter().flat_map(|s| s.codecs.clone()).collect(),
            chosen: BTreeSet::new(),
            refused: BTreeSet::new(),
        });
        if let Some(viewer) = &viewer {
            something_to_watch(&shared, &request.room, viewer).await?;
        }
        let (sender, events) = mpsc::channel(shared.limits.events_max);
        let protocol = if viewer.is_some() { "whep" } else { "whip" };
        let join = Box::new(Join {
            room: request.room.clone(),
            identity: request.identity.clone(),
            grant: request.grant.clone(),
            single_pc: true,
            auto_subscribe: false,
            client_protocol: 0,
            capabilities: Vec::new(),
            device: Device { sdk: protocol.to_owned(), ..Device::default() },
            codecs: shared.config.codecs.clone(),
            token: request.token,
            create: request.create.clone(),
            events: sender,
        });
        let joined = shared.rooms.ask(|reply| ControlLoopRequest::Join { join, reply }).await?;
        let JoinedSession { participant, others, .. } = joined;
        let negotiation = Negotiation {
            offer: request.offer.clone(),
            ufrag: request.parsed.ufrag.clone(),
            sending: match request.direction {
                MediaDirection::Whip => sending(&request.parsed),
                MediaDirection::Whep => Vec::new(),
            },
            request: 0,
            generation: 1,
            again_at: None,
            waits: 0,
        };
        Ok(Self {
            shared,
            room: request.room.clone(),
            sid: participant.sid,
            events,
            negotiation,
            unaccepted: BTreeSet::new(),
            published: HashMap::new(),
            refused: BTreeSet::new(),
            viewer,
            roster: publishers(&others).collect(),
            done: false,
            over: false,
        })
    }

    async fn establish(&mut self, request: &SessionRequest) -> Result<CreatedResource, Error> {
        match request.direction {
            MediaDirection::Whip => self.announce(&request.parsed).await?,
            MediaDirection::Whep => {
                if !self.follow().await? {
                    return Err(nothing_published());
                }
            }
        }
        let answer = self.negotiate().await?;
        self.unpublish_rejected().await?;
        Ok(CreatedResource { answer, etag: self.etag() })
    }

    /// Ends the tracks of sections that were refused, such as for a profile of a codec: nothing
    /// will come of them.
    async fn unpublish_rejected(&mut self) -> Result<(), Error> {
        let sending = self.negotiation.sending.iter();
        let refused = sending.filter(|(mid, ..)| self.refused.contains(mid));
        let refused: Vec<String> = refused.map(|(_, cid, _)| cid.clone()).collect();
        for cid in &refused {
            if let Some(track) = self.published.remove(cid) {
                self.send_to_node(SessionMessage::Unpublish { track }).await?;
            }
        }
        let is_left = self.viewer.is_some() || !self.published.is_empty();
        if refused.is_empty() || is_left { Ok(()) } else { Err(nothing_taken()) }
    }

    /// Announces what the offer sends.
    async fn announce(&mut self, offer: &Offer) -> Result<(), Error> {
        let mut sources = Sources::default();
        let sections = offer.sections.iter().filter(|section| section.direction.sends());
        let tracks: Vec<_> =
            self.negotiation.sending.iter().map(|(_, cid, _)| cid.clone()).collect();
        for (section, cid) in sections.zip(tracks) {
            self.unaccepted.insert(cid.clone());
            let publication = publication(section, sources.next(section.kind));
            let intent = PublishIntent { cid, publication, backup_of: None };
            self.send_to_node(SessionMessage::Publish(Box::new(intent))).await?;
        }
        Ok(())
    }

    /// Sends the offer and waits for its answer.
    async fn negotiate(&mut self) -> Result<String, Error> {
        self.negotiation.again_at = None;
        self.negotiation.request += 1;
        let request = self.negotiation.request;
        let message = SessionMessage::Offer {
            request,
            sdp: self.negotiation.offer.clone(),
            sending: self.negotiation.sending.clone(),
            codecs: Vec::new(),
        };
        self.send_to_node(message).await?;
        let until = Instant::now() + self.shared.limits.answer_after_max;
        let mut answered = None;
        loop {
            let event = timeout_at(until, self.events.recv()).await;
            match event.map_err(|_| Error::Overloaded)? {
                None => {
                    self.over = true;
                    return Err(Error::Draining);
                }
                Some(SessionEvent::Answer { request: to, sdp, sections }) if to == request => {
                    let refused = sections.iter().filter(|section| !section.inbound);
                    self.refused = refused.map(|section| section.mid).collect();
                    answered = Some(sdp);
                }
                Some(SessionEvent::NegotiationRefused { request: Some(to), refusal })
                    if to == request =>
                {
                    return Err(refusal.into());
                }
                Some(SessionEvent::PublishRefused { refusal, .. }) => return Err(refusal.into()),
                Some(SessionEvent::Leave(leave)) => {
                    self.over = true;
                    return Err(left(&leave));
                }
                Some(event) => self.on_event(event),
            }
            if self.unaccepted.is_empty()
                && let Some(answer) = answered.take()
            {
                return Ok(answer);
            }
        }
    }

    /// Follows events and requests until either ends the session, or a maker of its token ends.
    async fn serve(&mut self, caller: &Caller, commands: &mut mpsc::Receiver<WhipCommand>) {
        let mut makers = self.shared.log.watch_ending(self.shared.authenticator.provenance(caller));
        while !self.over && !self.done {
            let again_at = self.negotiation.again_at;
            tokio::select! {
                () = sleep_until(again_at.unwrap_or_else(Instant::now)), if again_at.is_some() => {
                    self.reconcile().await;
                }
                event = self.events.recv() => match event {
                    None => self.over = true,
                    Some(event) => {
                        self.on_event(event);
                        self.reconcile().await;
                    }
                },
                () = makers.ended() => return,
                command = commands.recv() => match command {
                    None => return,
                    Some(WhipCommand::Patch(patch)) => {
                        let Patch { fragment, if_match, reply } = *patch;
                        let patched = self.patch(fragment, if_match.as_deref()).await;
                        let _ = reply.send(patched);
                    }
                    Some(WhipCommand::End { reply }) => {
                        self.leave().await;
                        let _ = reply.send(());
                    }
                },
            }
        }
    }

    fn on_event(&mut self, event: SessionEvent) {
        match event {
            SessionEvent::Published { cid, publication } => {
                self.unaccepted.remove(&cid);
                self.published.insert(cid, publication.sid);
            }
            SessionEvent::Unpublished { track } => {
                self.published.retain(|_, published| *published != track);
                // WHIP cannot say that a track ended, only that everything did.
                self.done |= self.published.is_empty() && self.viewer.is_none();
            }
            SessionEvent::PublishRefused { cid, refusal } => {
                tracing::info!(participant = %self.sid, cid, code = %refusal.code, "track refused");
                self.unaccepted.remove(&cid);
            }
            SessionEvent::SectionsNeeded { audio, video } => {
                self.negotiation.on_sections_needed(audio, video);
            }
            SessionEvent::Roster(changes) => {
                self.roster.retain(|_, publisher| !changes.contains(&publisher.identity));
                let others = changes.present().filter(|other| other.sid != self.sid);
                self.roster.extend(publishers(others));
            }
            SessionEvent::SubscriptionRefused { track, refusal } => {
                tracing::info!(participant = %self.sid, %track, code = %refusal.code, "subscription refused");
                if let Some(viewer) = &mut self.viewer
                    && viewer.refused.len() < REFUSED_MAX
                {
                    viewer.refused.insert(track);
                }
            }
            SessionEvent::Moved(moved) => {
                self.room = moved.room.name;
                self.sid = moved.participant.sid;
                self.roster = publishers(&moved.others).collect();
            }
            SessionEvent::Leave(leave) => {
                tracing::info!(participant = %self.sid, reason = ?leave.reason, "WHIP/WHEP session ended by the node");
                self.over = true;
            }
            // Neither WHIP nor WHEP can express the other events.
            SessionEvent::Answer { .. }
            | SessionEvent::Offer { .. }
            | SessionEvent::NegotiationRefused { .. }
            | SessionEvent::Muted { .. }
            | SessionEvent::OwnParticipant(_)
            | SessionEvent::Room(_)
            | SessionEvent::Permission(_)
            | SessionEvent::Speakers(_)
            | SessionEvent::Quality(_)
            | SessionEvent::StreamState(_)
            | SessionEvent::FirstSubscriber { .. }
            | SessionEvent::SubscribedQuality { .. }
            | SessionEvent::Access { .. }
            | SessionEvent::SimulcastSsrcs(_)
            | SessionEvent::HandOver
            | SessionEvent::DataTrackRefused { .. }
            | SessionEvent::DataTracksReceived(_)
            | SessionEvent::Updated { .. }
            | SessionEvent::DataFromClient { .. } => {}
        }
    }

    /// After events: watches what should be watched now, and offers again where the node wants it.
    async fn reconcile(&mut self) {
        if self.over {
            return;
        }
        if let Err(error) = self.follow().await {
            tracing::debug!(participant = %self.sid, %error, "subscriptions could not be changed");
        }
        if self.negotiation.again_at.is_none_or(|at| at > Instant::now()) {
            return;
        }
        tracing::debug!(participant = %self.sid, "renegotiating");
        // The client knows nothing of this: its sections stay as they are, only their content
        // changes.
        if let Err(error) = self.negotiate().await {
            tracing::debug!(participant = %self.sid, %error, "renegotiation refused");
        }
    }

    /// Makes a viewer's subscriptions what they should be. Returns whether it receives anything.
    async fn follow(&mut self) -> Result<bool, Error> {
        let Some(viewer) = &self.viewer else { return Ok(true) };
        let wanted = viewer.choose(&self.roster);
        let gone: BTreeSet<TrackSid> = viewer.chosen.difference(&wanted).cloned().collect();
        let new: BTreeSet<TrackSid> = wanted.difference(&viewer.chosen).cloned().collect();
        let (identity, any) = (viewer.identity.clone(), !wanted.is_empty());
        let published =
            |sid: &TrackSid| self.roster.values().any(|p| p.publications.contains_key(sid));
        let gone: BTreeSet<TrackSid> = gone.into_iter().filter(published).collect();
        for (tracks, subscribed) in [(gone, false), (new, true)] {
            if tracks.is_empty() {
                continue;
            }
            tracing::debug!(participant = %self.sid, ?tracks, subscribed, "viewer's track selection changed");
            // Not as a message of the session, because the offer must come after it is done.
            let action = ParticipantAction::SetSubscribed { tracks, subscribed };
            self.shared.change_participant(&self.room, &identity, vec![action]).await?;
        }
        if let Some(viewer) = &mut self.viewer
            && viewer.chosen != wanted
        {
            viewer.chosen = wanted;
            self.negotiation.waits = 0;
        }
        Ok(any)
    }

    async fn patch(
        &mut self,
        fragment: Fragment,
        if_match: Option<&str>,
    ) -> Result<PatchOutcome, Error> {
        let etag = self.etag();
        let now = (self.negotiation.ufrag.as_deref(), etag.as_str());
        match restart_credentials(&fragment, if_match, now)? {
            Some((ufrag, pwd)) => self.restart(&ufrag, &pwd, fragment.candidates).await,
            None => self.trickle(fragment.candidates).await.map(|()| PatchOutcome::Trickled),
        }
    }

    async fn restart(
        &mut self,
        ufrag: &str,
        pwd: &str,
        candidates: Vec<String>,
    ) -> Result<PatchOutcome, Error> {
        let offer = restarted(&self.negotiation.offer, ufrag, pwd);
        let before = std::mem::replace(&mut self.negotiation.offer, offer);
        let answer = match self.negotiate().await {
            Ok(answer) => answer,
            Err(error) => {
                self.negotiation.offer = before;
                return Err(error);
            }
        };
        self.negotiation.ufrag = Some(ufrag.to_owned());
        self.negotiation.generation += 1;
        self.trickle(candidates).await?;
        Ok(PatchOutcome::Restarted {
            fragment: write_fragment(&ice_of(&answer)),
            etag: self.etag(),
        })
    }

    async fn trickle(&self, candidates: Vec<String>) -> Result<(), Error> {
        for candidate in candidates {
            self.send_to_node(SessionMessage::Candidate { pc: Pc::Publisher, candidate }).await?;
        }
        Ok(())
    }

    async fn leave(&mut self) {
        if std::mem::replace(&mut self.over, true) {
            return;
        }
        let reason = LeaveReason::ClientInitiated;
        if let Err(error) = self.send_to_node(SessionMessage::Leave { reason }).await {
            tracing::debug!(participant = %self.sid, %error, "could not send the leave message to the node");
        }
    }

    async fn send_to_node(&self, message: SessionMessage) -> Result<(), Error> {
        let request = ControlLoopRequest::Session { session: self.sid.clone(), message };
        let patience = self.shared.limits.answer_after_max;
        let sent = self.shared.requests.send_timeout(request, patience).await;
        sent.map_err(|error| match error {
            mpsc::error::SendTimeoutError::Timeout(_) => Error::Overloaded,
            mpsc::error::SendTimeoutError::Closed(_) => Error::Draining,
        })
    }

    /// The entity tag of the ICE session (RFC 9725 4.3.1).
    fn etag(&self) -> String {
        format!("\"ice-{}\"", self.negotiation.generation)
    }
}

/// The part of a roster that a viewer chooses from. It need not copy thousands of listeners.
fn publishers<'a>(
    entries: impl IntoIterator<Item = &'a RosterEntry>,
) -> impl Iterator<Item = (ParticipantSid, Participant)> {
    let publishers = entries.into_iter().filter(|entry| entry.is_publisher());
    publishers.map(|entry| (entry.sid.clone(), Participant::clone(entry)))
}

//! Ingress in the control loop: API calls, replicated state, and sessions for streams published to
//! this node.
//!
//! An ingress participant is a session without a peer. Its ingress worker injects packets into a
//! media thread; otherwise it is an ordinary session.

use std::collections::BTreeMap;

use gateway::{
    node_api::{Answer, Join, Joined, Leave, Message, Reply},
    webhook::WebhookKind,
};
use proto::{
    id::{IngressId, ParticipantSid, ShardId, StreamName, TrackKey},
    ingress::{
        Action, Command, Event, EventKind, Ingress, IngressFault, IngressParticipant, Reject,
        StreamKey,
    },
    media::{MediaKind, Mid},
    room::{LeaveReason, Publication, command::ParticipantAction},
};
use sfu_shard::api::Command as ShardCommand;
use tokio::sync::{mpsc, watch};

use super::{Continuation, Control, Replica, Track, media::spec_of, session::Uplink};
use crate::room_log::CommandId;

/// The ingresses to be run by whichever node has the stream.
pub(crate) type IngressTargets = BTreeMap<IngressId, IngressTarget>;

/// A stream that is to be in a room while it is sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct IngressTarget {
    pub(crate) stream: StreamName,
    /// The stream key, if the ingress has a stream of its own.
    pub(crate) key: Option<StreamKey>,
    pub(crate) guest: IngressParticipant,
}

/// The control loop's ends of the queues to ingress workers.
pub(crate) struct IngressQueues {
    pub(crate) plans: watch::Sender<IngressTargets>,
    pub(crate) asks: mpsc::Receiver<IngressRequest>,
}

/// A request from an ingress worker.
#[derive(Debug)]
pub(crate) enum IngressRequest {
    /// Lets a stream into a room.
    Join {
        /// The join request.
        join: Box<Join>,
        /// Receives the tracks to inject packets into.
        feeds: mpsc::Sender<InjectedTrack>,
        /// Answered when it is in.
        reply: Reply<Joined>,
    },
    /// A message of such a session, as clients have them.
    Message {
        /// The sending session.
        session: ParticipantSid,
        /// The message.
        message: Message,
    },
    /// Reports whether the stream is usable.
    Report {
        /// The ingress.
        ingress: IngressId,
        /// The fault, if any.
        fault: Option<IngressFault>,
    },
}

/// A published track that wants packets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct InjectedTrack {
    pub(crate) kind: MediaKind,
    pub(crate) track: TrackKey,
    pub(crate) home: ShardId,
}

/// The client's id of the one track of each kind.
pub(crate) const fn track_name(kind: MediaKind) -> &'static str {
    match kind {
        MediaKind::Video => "pictures",
        MediaKind::Audio => "sound",
    }
}

/// What a session without a peer may publish, as if it had offered it.
pub(super) fn uplink() -> Uplink {
    let section = |(mid, kind)| Some((Mid::new(mid)?, (track_name(kind).to_owned(), kind)));
    let sections = [("0", MediaKind::Video), ("1", MediaKind::Audio)];
    Uplink { offered: sections.into_iter().filter_map(section).collect(), ..Uplink::default() }
}

impl<R: Replica> Control<R> {
    pub(super) fn on_ingress_request(&mut self, bring: IngressRequest) {
        match bring {
            IngressRequest::Join { join, feeds, reply } => self.on_join(join, reply, Some(feeds)),
            IngressRequest::Message { session, message } => self.on_message(&session, message),
            IngressRequest::Report { ingress, fault } => {
                let command = Command { ingress, action: Action::Report { fault } };
                self.submit_ingress(&command, Continuation::None);
            }
        }
    }

    pub(super) fn on_ingress_call(&mut self, command: &Command, reply: Reply<Answer>) {
        let ingress = command.ingress.clone();
        self.submit_ingress(command, Continuation::Ingress { ingress, reply });
    }

    fn submit_ingress(&mut self, command: &Command, then: Continuation) {
        let ticket = CommandId(self.ids.ticket);
        self.ids.ticket += 1;
        self.waiting.insert(ticket, then);
        self.replica.submit_ingress(self.now(), ticket, command);
    }

    /// An ingress as it is; of one that was deleted, that this is done.
    pub(super) fn ingress_of(&self, id: &IngressId) -> Answer {
        let found = self.replica.ingresses().ingress(id).cloned();
        found.map_or(Answer::Done, |ingress| Answer::Ingress(Box::new(ingress)))
    }

    /// A command about an ingress was applied.
    pub(super) fn on_ingress_applied(
        &mut self,
        ticket: Option<CommandId>,
        result: Result<Vec<Event>, Reject>,
    ) {
        let then = ticket.and_then(|ticket| self.waiting.remove(&ticket));
        let then = then.unwrap_or(Continuation::None);
        match result {
            Ok(events) => {
                self.on_ingress_events(events);
                self.run_continuation(self.now(), then);
            }
            Err(reject) => {
                let refusal = super::refusal(reject.code());
                let message = reject.to_string();
                self.refuse(then, gateway::node_api::NodeError { message, ..refusal });
            }
        }
    }

    pub(super) fn on_ingress_events(&mut self, events: Vec<Event>) {
        for Event { kind: what, ingress, dismissed } in events {
            let (id, room, state) = (&ingress.id, &ingress.guest.room, &ingress.state);
            tracing::info!(ingress = %id, %room, ?what, ?state, "ingress");
            let kind = match what {
                EventKind::Started => Some(WebhookKind::IngressStarted),
                EventKind::Ended => Some(WebhookKind::IngressEnded),
                EventKind::Changed | EventKind::Deleted => {
                    dismissed.as_ref().map(|_| WebhookKind::IngressEnded)
                }
                EventKind::Created => None,
            };
            if let Some(kind) = kind.filter(|_| self.replica.is_leader()) {
                self.webhooks.notify_ingress(kind, &ingress);
            }
            // The hosting node removes the participant.
            if let Some(sid) = dismissed.filter(|sid| self.sessions.contains_key(sid)) {
                let leave = Leave { reason: LeaveReason::Removed, rejoin: false };
                let action = ParticipantAction::Leave { reason: leave.reason };
                self.submit_for(&sid, action, Continuation::None);
                self.drop_session(&sid, Some(leave));
            }
            let plan = target_of(&ingress).filter(|_| what != EventKind::Deleted);
            self.ingress_targets.send_if_modified(|plans| match plan {
                Some(plan) => plans.insert(ingress.id.clone(), plan.clone()) != Some(plan),
                None => plans.remove(&ingress.id).is_some(),
            });
        }
    }

    /// Derives the ingress targets from the state.
    pub(super) fn update_ingress_targets(&self) {
        let ingresses = self.replica.ingresses().ingresses();
        let plans = ingresses.filter_map(|one| Some((one.id.clone(), target_of(one)?)));
        self.ingress_targets.send_replace(plans.collect());
    }

    /// Starts an injected track and notifies its ingress worker.
    pub(super) fn start_injected_track(
        &self,
        track: TrackKey,
        of: &Track,
        publication: &Publication,
    ) {
        let spec = spec_of(publication);
        self.shard(of.home, ShardCommand::InjectTrack { track, spec });
        let feeds = self.sessions.get(&of.publisher).and_then(|session| session.feeds.as_ref());
        let feed = InjectedTrack { kind: publication.kind, track, home: of.home };
        if feeds.is_some_and(|feeds| feeds.try_send(feed).is_err()) {
            tracing::debug!(publisher = %of.publisher, "ingress worker has gone");
        }
    }
}

fn target_of(ingress: &Ingress) -> Option<IngressTarget> {
    let stream = ingress.stream().filter(|_| ingress.guest.enabled)?;
    Some(IngressTarget { stream, key: ingress.key().cloned(), guest: ingress.guest.clone() })
}

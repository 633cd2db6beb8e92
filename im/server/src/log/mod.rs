//! Chat's connection to the cluster: commands and queries go to the log, soft state to the mesh.

mod removals;
mod room_closure;
mod search;
mod soft_state;

use cluster_http::Reach;
use cluster_log::{
    CommandSender, LogClient, Screening, SubmitError, Submitter, Subscription, Update,
};
use cluster_mesh::Mesh;
use im_core::requests::RequestError;
use im_search::Index;
use proto::{
    error::ErrorCode,
    id::NodeId,
    im::{Reject, UserId, reject::LimitKind},
    store::View,
    time::LogTime,
};
use state_chat::{
    domain::Chat,
    model::{Actor, Answer, ChatAction, ChatCommand, ChatEvent, Query, QueryKind},
};
use tokio::sync::mpsc;

use self::search::Searches;
pub use self::{removals::run_removals, room_closure::end_live_chats_with_rooms};
use crate::queue::{CommandReply, CompletedCommand, NodeEvent, NodeEvents, Request, Requests};

/// Requests that may wait for the log.
const REQUESTS_MAX: usize = 16_384;
/// Events that may wait for the hub; beyond them the subscription's backlog grows.
const EVENTS_MAX: usize = 4_096;
/// Updates handed to the hub at once.
const BATCH_MAX: usize = 4_096;

/// Starts the tasks behind chat's two queues. `voters` lists the nodes that vote.
pub fn connect(
    log: &LogClient,
    mesh: &Mesh,
    index: Index,
    voters: impl Fn() -> Vec<NodeId> + Send + 'static,
) -> (Requests, NodeEvents) {
    let (requests_out, requests) = mpsc::channel(REQUESTS_MAX);
    let (events_out, events) = mpsc::channel(EVENTS_MAX);
    let updates = Subscription::new(log);
    let searches = Searches::new(log.clone(), index);
    tokio::spawn(serve(log.clone(), mesh.clone(), searches, updates.submitter().clone(), requests));
    tokio::spawn(deliver(log.clone(), updates, events_out.clone()));
    tokio::spawn(soft_state::receive(mesh.clone(), voters, events_out));
    (requests_out, events)
}

async fn serve(
    log: LogClient,
    mesh: Mesh,
    searches: Searches,
    submitter: Submitter<Chat, CommandReply>,
    mut requests: mpsc::Receiver<Request>,
) {
    while let Some(request) = requests.recv().await {
        match request {
            Request::Propose { command, provenance, back, parent } => {
                let sender = sender_of(&command);
                parent.sync_scope(|| {
                    submitter.submit_from_for::<Chat>(sender, &provenance, &command, back);
                });
            }
            Request::Query { query, back } if matches!(query.kind, QueryKind::Search(_)) => {
                let Query { viewer, kind: QueryKind::Search(search) } = *query else { continue };
                let answer = searches.clone().answer(viewer, search);
                // The caller may be gone.
                tokio::spawn(async move { _ = back.send(answer.await) });
            }
            Request::Query { query, back } => {
                let now = log.log_time();
                let log = log.clone();
                // A read may wait for the disk, which must not hold up the commands behind it.
                tokio::spawn(async move {
                    let reach = reach_of_listing(&log, &query);
                    let read = log.read(move |rows| answer(rows, now, &query, &reach)).await;
                    let answer =
                        read.map_err(RequestError::from).and_then(|read| Ok(Box::new(read?)));
                    // The caller may be gone.
                    let _ = back.send(answer);
                });
            }
            Request::SendToPeer(message) => soft_state::send(&mesh, &message),
        }
    }
}

/// The names that a query may list. Other queries name what they read, which is checked earlier.
fn reach_of_listing(log: &LogClient, query: &Query) -> Reach {
    match (&query.kind, &query.viewer) {
        (QueryKind::Communities(_), Some(user)) => {
            Reach::of_user(&log.state().applications, user.as_str())
        }
        (QueryKind::Communities(search), None) => Reach::of_key(search.application.clone()),
        _ => Reach::Everything,
    }
}

fn answer(rows: &dyn View, now: LogTime, query: &Query, reach: &Reach) -> Result<Answer, Reject> {
    let QueryKind::Communities(search) = &query.kind else {
        return state_chat::query(rows, now, query);
    };
    state_chat::find_communities(rows, query.viewer.as_ref(), search, &|id| reach.includes(id))
        .map(Answer::Response)
}

/// Whose command it is, and so when it is screened before it enters the log.
fn sender_of(command: &ChatCommand) -> CommandSender {
    match (&command.actor, command.action.unguarded()) {
        // They are rare, and a full list should cost no log entry.
        (Actor::User { user, .. }, ChatAction::Schedule { .. }) => {
            CommandSender::new(user, Screening::Always)
        }
        (Actor::Backend { user }, ChatAction::Schedule { .. }) => {
            CommandSender::new(("back end", user), Screening::Always)
        }
        (Actor::User { user, .. }, _) => CommandSender::new(user, Screening::AfterRejection),
        // Sign-ups, logins and refreshes, in which the gateway acts for callers without a token.
        (Actor::Backend { user: None }, ChatAction::Account { user, .. }) => {
            CommandSender::new(("account", user), Screening::Always)
        }
        (Actor::Backend { user }, _) => CommandSender::new(("back end", user), Screening::Large),
    }
}

/// Hands over what was applied in batches: every hand-over may wake a thread.
async fn deliver(
    log: LogClient,
    mut updates: Subscription<Chat, CommandReply>,
    out: mpsc::Sender<NodeEvent>,
) {
    let mut senders = Vec::new();
    loop {
        let (mut applied, mut answers, mut has_gap) = (Vec::new(), Vec::new(), false);
        let first = std::iter::once(updates.next().await);
        for update in first.chain(std::iter::from_fn(|| updates.try_next())).take(BATCH_MAX) {
            match update {
                Update::Events { mut events, is_local } => {
                    // Only the node that has proposed a message counts it.
                    senders.extend(events.iter().filter(|_| is_local).filter_map(author_of));
                    events.iter().for_each(count_event);
                    applied.append(&mut events);
                }
                Update::Done(back, reply) => {
                    let reply = reply.inspect_err(count_refusal).map_err(request_error);
                    answers.push(CompletedCommand { back, reply });
                }
                Update::Gap => {
                    has_gap = true;
                    break;
                }
            }
        }
        let gap = has_gap.then_some(NodeEvent::Skipped);
        for event in [NodeEvent::Applied(applied, answers)].into_iter().chain(gap) {
            if out.send(event).await.is_err() {
                return;
            }
        }
        log.count_messages(&senders);
        senders.clear();
    }
}

fn author_of(event: &ChatEvent) -> Option<UserId> {
    let ChatEvent::Message { message, .. } = event else { return None };
    message.sender.clone()
}

fn count_event(event: &ChatEvent) {
    if matches!(event, ChatEvent::ThreadCursorEvicted) {
        metrics::counter!("stoa_im_thread_cursors_evicted_total").increment(1);
    }
    if matches!(event, ChatEvent::RequestKeyEvicted) {
        metrics::counter!("stoa_im_request_keys_evicted_total").increment(1);
    }
}

fn count_refusal(error: &SubmitError<Reject>) {
    if matches!(error, SubmitError::Rejected(Reject::TooMany { what: LimitKind::Scheduled, .. })) {
        metrics::counter!("stoa_im_scheduled_refused_total").increment(1);
    }
    if matches!(error, SubmitError::Rejected(Reject::SlowMode { .. })) {
        metrics::counter!("stoa_im_slow_mode_refused_total").increment(1);
    }
}

fn request_error(error: SubmitError<Reject>) -> RequestError {
    match error {
        SubmitError::Rejected(reject) => RequestError::Rejected(reject),
        SubmitError::Refused(refusal) if refusal.code == ErrorCode::OutcomeUnknown => {
            RequestError::Unknown
        }
        SubmitError::Refused(refusal) => RequestError::Refusal(refusal),
    }
}

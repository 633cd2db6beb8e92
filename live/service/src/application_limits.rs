//! Holds new encoders and pulls against the limits of their stream's application, and evicts the
//! publishers of one that is shut out.
//!
//! Publishing does not wait for the log, so the count is what this node has heard from the others.

use std::collections::BTreeSet;

use cluster_log::{Demand, LogClient, count_limit_refusal, counted_refusal};
use live_core::failover::{Input, public_name};
use live_origin::registry::{Eviction, StreamRegistry};
use platform_auth::Keys;
use platform_runtime::spawn;
use proto::{
    application::{ApplicationRefusal, Limit, LimitReached},
    id::{ApplicationName, StreamName},
};
use state_machine::{
    State,
    application_table::Application,
    applications::{ApplicationCommand, Applications},
};
use state_streams::stream_sessions::{self, SessionState};

pub(crate) fn enforce(log: LogClient, keys: Keys, registry: &StreamRegistry) {
    spawn::task(evict_shut_out(log.clone(), registry.clone()));
    let observing = log.clone();
    registry.observe_viewer_limit(move |stream| count_refused_viewer(&observing.state(), stream));
    registry.limit_sources(move |registry, stream| {
        // The stream keys of a former customer would otherwise work for up to a year.
        let has_ended = |owner: &Application| owner.has_ended(|key| keys.contains(key));
        if log.state().applications.owner(stream.as_str()).is_some_and(has_ended) {
            return Err("the stream's application was removed".to_owned());
        }

        let refusal = admit(&log, registry, stream).map_err(counted_refusal);
        refusal.map_err(|error| format!("{}: {}", error.code, error.message))
    });
}

/// The rules of access refuse viewers, so that edges do too.
fn count_refused_viewer(state: &State, stream: &str) {
    let Some(owner) = state.applications.owner(stream) else { return };
    let limit = Limit::ViewerBytes;
    if let Some(&maximum) = owner.terms.limits.get(&limit) {
        count_limit_refusal(&LimitReached { application: owner.name.clone(), limit, maximum });
    }
}

/// It follows the publishers too: one may have been admitted just before the suspension, and the
/// node's own, such as a watermarked copy, are not asked about.
async fn evict_shut_out(log: LogClient, registry: StreamRegistry) {
    let mut applications = log.subscribe::<Applications>();
    let mut publishers = registry.changes();
    loop {
        let owners = log.state().applications.clone();
        if owners.has_shut_out() {
            for stream in registry.published() {
                if owners.is_shut_out(public_name(stream.as_str())) {
                    registry.evict(&stream, Eviction::Suspended);
                }
            }
        }

        tokio::select! {
            _ = applications.next() => {}
            Ok(()) = publishers.changed() => {}
        }
    }
}

fn admit(
    log: &LogClient,
    registry: &StreamRegistry,
    stream: &StreamName,
) -> Result<(), ApplicationRefusal> {
    let state = log.state();
    let Some(owner) = state.applications.active_owner(stream.as_str())? else { return Ok(()) };
    let streams = streams_of(&owner.name, registry, &state);
    // A backup encoder, or one that replaces a silent one, adds no stream.
    if streams.contains(stream) {
        return Ok(());
    }

    let now = log.log_time();
    let count = streams.len() as u64;
    if let Err(refusal) =
        state.permit(stream.as_str(), Demand::Source { other_streams: count }, now)
    {
        return if is_interrupted(log, stream) { Ok(()) } else { Err(refusal) };
    }

    if owner.unannounced_shares(Limit::Streams, count + 1, now).next().is_some() {
        let command = ApplicationCommand::CountStreams(owner.name.clone(), count + 1);
        // If it is lost, the next stream causes it again.
        drop(log.submit::<Applications>(&command));
    }
    Ok(())
}

/// Whether a stream waits for its source, which a broken link or the loss of a node has taken. To
/// refuse that source would end it.
fn is_interrupted(log: &LogClient, stream: &StreamName) -> bool {
    let mut session = None;
    // This is one row, and is read only at the limit.
    let _ = log.view(&mut |rows| session = stream_sessions::session(rows, stream.as_str()));
    session.is_some_and(|session| !matches!(session.state, SessionState::Ended { .. }))
}

/// The live streams of an application. Those of egresses have a limit of their own.
fn streams_of(
    owner: &ApplicationName,
    registry: &StreamRegistry,
    state: &State,
) -> BTreeSet<StreamName> {
    let all = registry.published().into_iter().chain(registry.remote_streams().into_keys());
    let own = all.filter(|name| owner.owns(name.as_str()));

    let mut names: BTreeSet<StreamName> = own.collect();
    for egress in state.egresses.egresses().filter(|egress| egress.runs()) {
        names.remove(&egress.stream);
        names.remove(&Input::Egress.of_stream(egress.stream.as_str()));
    }
    // A switched stream counts as soon as it has an encoder or a rerun, before it is on air.
    names.iter().map(|name| public_name(name.as_str()).into()).collect()
}

//! Endpoints that forward a live stream to other platforms: `/v1/streams/{stream}/targets`.

use std::time::Duration;

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters},
};
use live_core::rtmp;
use platform_auth::stream_keys;
use platform_http::protojson::{ProtoJson, pb};
use proto::{
    egress::{Target, spec::TARGETS_MAX},
    error::{ErrorCode, NodeError},
    id::StreamName,
};
use state_machine::{
    endings,
    jobs::{self, Job, JobId, JobPolicy, Jobs},
};
use state_streams::forwarding::{self, ForwardingJob, StreamTarget, TargetState, TargetStatus};
use tokio::time::timeout;

use crate::routes::LiveApi;

/// The longest label.
const LABEL_BYTES_MAX: usize = 64;
/// The length of a target's id.
const ID_CHARACTERS: usize = 12;
/// How long a change waits for the stream's node to report on the new list.
const REPORTED_WITHIN: Duration = Duration::from_secs(2);

const PATH: &str = "/v1/streams/{stream}/targets";

const SET: Endpoint<ApiCaller> = Endpoint::put(
    PATH,
    ApiCaller::RECORD_ALL,
    "Sets the platforms that a stream is forwarded to whenever it is published. An invalid list is \
     refused whole, with error 4110 and the entry at fault. Of two concurrent requests, the later \
     list replaces the earlier list.",
)
.names_in_path()
.errors(&[ErrorCode::MixSpecInvalid]);
const LIST: Endpoint<ApiCaller> = Endpoint::get(
    PATH,
    ApiCaller::RECORD_ALL,
    "Lists the targets of a stream, each with its state.",
)
.names_in_path();
const REMOVE: Endpoint<ApiCaller> = Endpoint::delete(
    PATH,
    ApiCaller::RECORD_ALL,
    "Removes all targets of a stream, and ends its pushes.",
)
.names_in_path();

pub(super) fn endpoints(endpoints: Endpoints<LiveApi>) -> Endpoints<LiveApi> {
    endpoints.serve(LIST, list).serve(SET, set).serve(REMOVE, remove)
}

async fn list(
    State(api): State<LiveApi>,
    PathParameters(stream): PathParameters<StreamName>,
    _: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::StreamTargets>, Error> {
    api.log.linearizable().await?;
    Ok(ProtoJson(to_wire(&stream, job_of(&api, &stream).as_ref())))
}

async fn set(
    State(api): State<LiveApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::StreamTargetsSpec>>,
) -> Result<ProtoJson<pb::StreamTargets>, Error> {
    if !stream.is_valid() {
        return Err(Error::Malformed("a stream's name has 1 to 128 letters, digits, _, - and ."));
    }
    let pb::StreamTargetsSpec { targets: given } = request.body()?;
    // A body without the list must not end every push.
    if !request.fields.get("targets").is_some_and(serde_json::Value::is_array) {
        return Err(Error::Malformed("targets is missing"));
    }

    api.log.linearizable().await?;
    // The targets of a withdrawn API key cannot be kept by id, since it may have leaked.
    let is_active = |job: &Job| !api.log.state().withdrawn_keys.has_paused_job(&job.id);
    let before = job_of(&api, &stream).filter(is_active);
    let before = before.and_then(|job| job.spec::<ForwardingJob>()).unwrap_or_default();
    let targets = store(&api, &request.caller.key, &given, &before).await?;

    // The list ends with the maker of any target in it.
    let mut provenance = api.authenticator.provenance(&request.caller);
    if targets.iter().any(|new| before.iter().any(|old| old.target == new.target)) {
        let list = JobId::of::<ForwardingJob>(stream.as_str()).thing();
        let earlier = api.log.read(move |rows| endings::provenance_of(rows, &list)).await?;
        provenance = earlier.and(provenance);
    }

    let command = if targets.is_empty() {
        jobs::remove::<ForwardingJob>(stream.as_str())
    } else {
        jobs::put::<ForwardingJob>(stream.as_str(), &targets, JobPolicy::default())
    };

    let before = api.submit_for::<Jobs>(&provenance, &command).await?;
    if before.is_some_and(|job| job.lease().is_some()) {
        // Until then, the targets that stay would seem to wait although they are live.
        let _ = timeout(REPORTED_WITHIN, until_reported(&api, &stream)).await;
    }
    Ok(ProtoJson(to_wire(&stream, job_of(&api, &stream).as_ref())))
}

async fn remove(
    State(api): State<LiveApi>,
    PathParameters(stream): PathParameters<StreamName>,
    _: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::StreamTargets>, Error> {
    api.log.linearizable().await?;
    if job_of(&api, &stream).is_some() {
        api.submit::<Jobs>(&jobs::remove::<ForwardingJob>(stream.as_str())).await?;
    }
    Ok(ProtoJson(to_wire(&stream, None)))
}

fn job_of(api: &LiveApi, stream: &StreamName) -> Option<Job> {
    api.log.state().jobs.get(&JobId::of::<ForwardingJob>(stream.as_str())).cloned()
}

async fn until_reported(api: &LiveApi, stream: &StreamName) {
    let mut updates = api.log.subscribe::<Jobs>();
    while job_of(api, stream).is_some_and(|job| forwarding::statuses(&job).is_none()) {
        updates.next().await;
    }
}

/// The given targets as they are to be stored. Those that were there `before` keep their stored
/// form, and so their ids and their connections.
async fn store(
    api: &LiveApi,
    api_key: &str,
    given: &[pb::StreamTargetSpec],
    before: &[StreamTarget],
) -> Result<Vec<StreamTarget>, Error> {
    if given.len() > TARGETS_MAX {
        let message = format!("targets: a stream has at most {TARGETS_MAX}");
        return Err(NodeError::new(ErrorCode::MixSpecInvalid, message).into());
    }
    let sealed: Vec<Target> = before.iter().map(|known| known.target.clone()).collect();
    let opened = api.open_targets(&sealed);
    let is_kept = |known: &StreamTarget, id: &str| id_of(&known.target) == id;

    let mut plain = Vec::new();
    let mut labels = Vec::new();
    for (index, one) in given.iter().enumerate() {
        let kept = before.iter().zip(&opened).find(|(known, _)| is_kept(known, &one.id));
        let target = check(one, kept.map(|(_, opened)| &opened.plain)).and_then(|target| {
            if plain.contains(&target) { Err("it is in the list twice".into()) } else { Ok(target) }
        });
        plain.push(target.map_err(|fault| {
            NodeError::new(ErrorCode::MixSpecInvalid, format!("targets[{index}]: {fault}"))
        })?);

        let label = one.label.as_ref().or_else(|| kept.map(|(known, _)| &known.label));
        labels.push(label.cloned().unwrap_or_default());
    }

    let stored = api.store_targets(api_key, &plain, &opened).await?;
    let labelled = |(target, label)| StreamTarget { target, label };
    Ok(stored.into_iter().zip(labels).map(labelled).collect())
}

/// The address of a given target. `kept` is that of the target with its id.
fn check(given: &pb::StreamTargetSpec, kept: Option<&Target>) -> Result<Target, String> {
    if given.label.as_ref().is_some_and(|label| label.len() > LABEL_BYTES_MAX) {
        return Err(format!("label is longer than {LABEL_BYTES_MAX} bytes"));
    }
    // With an id, a response may be sent back as it is.
    let is_shown_url = kept.is_some_and(|kept| kept.masked() == given.url);
    if !given.id.is_empty() && !given.url.is_empty() && !is_shown_url {
        return Err("give either url or id".to_owned());
    }
    if !given.id.is_empty() {
        return kept.cloned().ok_or_else(|| "the stream has no target with this id".to_owned());
    }

    let target = Target { url: given.url.trim().to_owned() };
    if target.masked() == target.url {
        return Err("url lacks its stream key; keep a target by its id".to_owned());
    }
    target.url.parse::<rtmp::Target>().map_err(|fault| fault.to_string())?;
    Ok(target)
}

/// An id that gives nothing of the stream key away, because the sealed form has a random nonce.
fn id_of(sealed: &Target) -> String {
    stream_keys::digest(&sealed.url).chars().take(ID_CHARACTERS).collect()
}

fn to_wire(stream: &StreamName, job: Option<&Job>) -> pb::StreamTargets {
    let targets = job.and_then(Job::spec::<ForwardingJob>).unwrap_or_default();
    let lease = job.and_then(Job::lease);
    let mut statuses = job.and_then(forwarding::statuses).unwrap_or_default().into_iter();
    let unreported =
        lease.map(|lease| TargetStatus { state: TargetState::Connecting, since: lease.since });

    let to_wire = |target| target_to_wire(target, statuses.next().or_else(|| unreported.clone()));
    pb::StreamTargets {
        stream: stream.to_string(),
        targets: targets.into_iter().map(to_wire).collect(),
        node: lease.map(|lease| lease.node.0.into()),
    }
}

fn target_to_wire(stored: StreamTarget, status: Option<TargetStatus>) -> pb::StreamTarget {
    let since = status.as_ref().map_or(0, |status| status.since.0);
    let (state, fault) = match status.map(|status| status.state) {
        None => ("waiting", String::new()),
        Some(TargetState::Connecting) => ("connecting", String::new()),
        Some(TargetState::Live) => ("live", String::new()),
        Some(TargetState::Failed { reason }) => ("failed", reason),
    };
    pb::StreamTarget {
        id: id_of(&stored.target),
        url: stored.target.masked(),
        label: stored.label,
        state: state.to_owned(),
        fault,
        since,
    }
}

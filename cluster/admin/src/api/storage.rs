//! Routes of the admin API about stored bytes, and the removal of a node, which hands them over.

use std::{collections::BTreeSet, io, sync::Arc, time::Duration};

use axum::{
    Json,
    body::Body,
    extract::{
        Path, Query, State,
        rejection::{PathRejection, QueryRejection},
    },
    http::{StatusCode, header},
    response::{IntoResponse as _, Response},
};
use cluster_http::{
    Caller, Error,
    endpoint::{ApiRequest, Content, Endpoint, Endpoints, Reply, Unread},
};
use cluster_raft::{ChangeError, Role};
use cluster_store::{HandOver, ObjectId, PartName};
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError, Retry},
    id::NodeId,
    recorded_file::is_name,
};
use serde::Deserialize;
use state_cluster::objects::Record;
use tokio::time::{Instant, sleep};

use super::{AdminApi, answers_accepted, malformed, refused, unchanged};
use crate::{
    Admin,
    export_key::{self, is_media, is_own},
    model::{RETRY_AFTER, ScrubStarted, UploadedPage, UploadedRecording},
    output::listed,
};

/// How long a request to remove a node waits for its hand-over, before it reports the progress.
const HANDED_OVER_WITHIN: Duration = Duration::from_secs(10);
/// A hand-over is refused for want of a member only after this time. A node that has just joined
/// or started has yet to link to some of the others.
const LINKED_WITHIN: Duration = Duration::from_secs(5);
/// The pause between two looks at a hand-over.
const LOOK_EVERY: Duration = Duration::from_millis(250);
/// Keys of the bucket that one request reads.
const UPLOADED_PAGE_MAX: usize = 1_000;

const REMOVE: Endpoint<Caller> = Endpoint::delete(
    "/v1/nodes/{node}",
    Caller::NODE_ADMIN,
    "Removes a node once the others have all that it holds; with `force`, at once. While the other \
     nodes copy the node's files, the request gets the status 409 after ten seconds, with the \
     progress in `detail` and a `retry`. Repeat the request within half a minute.",
)
.query(&["force"])
.errors(&[ErrorCode::ClusterUnchanged]);
const STATUS: Endpoint<Caller> = Endpoint::get(
    "/v1/storage",
    Caller::NODE_ADMIN,
    "Returns the numbers of stored objects and of their copies.",
);
const SCRUB: Endpoint<Caller> = Endpoint::post(
    "/v1/storage/scrub",
    Caller::NODE_ADMIN,
    "Has the members check their copies: all, or those of one `object`.",
)
.query(&["object"])
.amend(answers_accepted);
const TAKE_OVER: Endpoint<Caller> = Endpoint::post(
    "/v1/storage/take-over",
    Caller::NODE_ADMIN,
    "Stamps the buckets and the nodes' folders with this cluster's id.",
);
const OBJECT: Endpoint<Caller> = Endpoint::get(
    "/v1/storage/objects/{name}",
    Caller::NODE_ADMIN,
    "Returns a part of a stored object, from wherever it is.",
)
.returns(Content::Bytes("application/octet-stream"))
.errors(&[ErrorCode::FileNotFound]);
const UPLOADED: Endpoint<Caller> = Endpoint::get(
    "/v1/storage/uploaded",
    Caller::NODE_ADMIN,
    "Lists the recordings in the bucket of live.store; none without one. A page has the bucket's \
     `recordings` and `exports`, and may be empty. Pass its `next` as `after`.",
)
.query(&["after"])
.errors(&[ErrorCode::StorageUnavailable]);
const UPLOADED_RECORDING: Endpoint<Caller> = Endpoint::get(
    "/v1/storage/uploaded/{name}",
    Caller::NODE_ADMIN,
    "Returns a recording in the bucket of live.store. The name of the recording or export is \
     percent-encoded, or is `~` followed by its bytes in hexadecimal.",
)
.returns(Content::Bytes("application/octet-stream"))
.errors(&[ErrorCode::FileNotFound, ErrorCode::StorageUnavailable]);

/// The query of a removal.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RemoveQuery {
    /// Removes the node without a hand-over.
    #[serde(default)]
    force: bool,
}

/// The query of a scrub.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ScrubQuery {
    /// Checks only the copies of this object.
    object: Option<ObjectId>,
}

/// The query of a page of uploaded recordings.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct UploadedQuery {
    #[serde(default)]
    after: String,
}

pub(super) fn endpoints() -> Endpoints<AdminApi> {
    Endpoints::default()
        .serve(REMOVE, remove)
        .serve(STATUS, status)
        .serve(SCRUB, scrub)
        .serve(TAKE_OVER, take_over)
        .serve(OBJECT, object)
        .serve(UPLOADED, uploaded)
        .serve(UPLOADED_RECORDING, uploaded_recording)
}

impl Admin {
    /// This node, and the members that answer at the moment.
    async fn answering(&self) -> BTreeSet<NodeId> {
        self.cluster.hellos().await.into_keys().chain([self.cluster.node()]).collect()
    }

    /// Whether a node is a member without which a majority of the voters answers.
    async fn can_spare(&self, node: NodeId) -> bool {
        let answering = self.answering().await;
        let mut status = self.cluster.status();
        let is_member = status.nodes.remove(&node).is_some();

        status.nodes.retain(|_, (_, role)| *role == Role::Voter);
        let present = status.nodes.keys().filter(|voter| answering.contains(voter)).count();
        is_member && status.leader.is_some() && 2 * present > status.nodes.len()
    }

    /// Sends a node's encoders and new clients elsewhere, and takes it out.
    async fn remove_node(&self, node: NodeId) -> Result<(), ChangeError> {
        // Encoders must not be sent away for a removal that is then refused.
        let is_announced = self.can_spare(node).await;
        if is_announced {
            self.store.announce_removal(node, true).await;
        }

        let removed = self.cluster.remove(node).await;
        if removed.is_err() && is_announced {
            self.store.announce_removal(node, false).await;
        }
        removed
    }

    /// Ends when the other members have all that a node holds.
    async fn hand_over(&self, node: NodeId) -> Result<(), Error> {
        let members = self.cluster.members();
        // The removal itself refuses these, and says why.
        if !members.contains(&node) || members.len() == 1 {
            return Ok(());
        }

        let deadline = Instant::now() + HANDED_OVER_WITHIN;
        let mut impossible_since = None;
        loop {
            let answering = self.answering().await;
            let hand_over = self.store.hand_over(node, &answering).await?;
            impossible_since = matches!(hand_over, HandOver::Impossible(_))
                .then(|| impossible_since.unwrap_or_else(Instant::now));
            let may_yet_link = !members.is_subset(&answering)
                && impossible_since.is_some_and(|since| since.elapsed() < LINKED_WITHIN);

            match hand_over {
                HandOver::Complete => return Ok(()),
                HandOver::InProgress(_) if Instant::now() < deadline => sleep(LOOK_EVERY).await,
                HandOver::Impossible(_) if may_yet_link => sleep(LOOK_EVERY).await,
                HandOver::InProgress(progress) => {
                    let retry = Retry::After(RETRY_AFTER);
                    return Err(refused(ErrorCode::ClusterUnchanged, progress, retry));
                }
                HandOver::Impossible(obstacle) => {
                    let message = format!(
                        "{obstacle}. With --force, the node is removed all the same, and what only it has is lost"
                    );
                    return Err(refused(ErrorCode::ClusterUnchanged, message, Retry::Never));
                }
            }
        }
    }
}

async fn remove(
    State(admin): State<Arc<Admin>>,
    (node, query): (Result<Path<u16>, PathRejection>, Result<Query<RemoveQuery>, QueryRejection>),
    request: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    let by = request.caller.name();
    let Path(node) = node.map_err(|error| malformed(error.body_text()))?;
    let Query(RemoveQuery { force }) = query.map_err(|error| malformed(error.body_text()))?;
    tracing::info!(node, by, force, "removing a node");

    if !force {
        admin.hand_over(NodeId(node)).await?;
    }

    // This task outlives a caller that hangs up, so that the node is not left refusing clients.
    let removal = spawn::task(async move { admin.remove_node(NodeId(node)).await });
    removal.await.map_err(|_| Error::Internal)?.map_err(unchanged)?;
    Ok(StatusCode::NO_CONTENT)
}

async fn status(
    State(admin): State<Arc<Admin>>,
    _: ApiRequest<Caller, Unread>,
) -> Result<Json<cluster_store::Status>, Error> {
    Ok(Json(admin.store.status(&admin.answering().await).await?))
}

async fn scrub(
    State(admin): State<Arc<Admin>>,
    query: Result<Query<ScrubQuery>, QueryRejection>,
    request: ApiRequest<Caller, Unread>,
) -> Result<Reply<Json<ScrubStarted>>, Error> {
    let by = request.caller.name();
    let Query(ScrubQuery { object }) = query.map_err(|error| malformed(error.body_text()))?;
    let nodes = admin.store.scrub(&admin.answering().await, object).await;

    tracing::info!(nodes = listed(&nodes), by, "checking stored copies");
    let nodes = nodes.into_iter().map(|node| node.0).collect();
    Ok(Reply::new(Json(ScrubStarted { nodes })).with_status(StatusCode::ACCEPTED))
}

async fn take_over(
    State(admin): State<Arc<Admin>>,
    request: ApiRequest<Caller, Unread>,
) -> Result<Json<cluster_store::TakenOver>, Error> {
    let by = request.caller.name();
    tracing::info!(by, "taking over the buckets and folders of files");
    Ok(Json(admin.store.take_over(&admin.answering().await).await?))
}

async fn object(
    State(admin): State<Arc<Admin>>,
    name: Result<Path<String>, PathRejection>,
    _: ApiRequest<Caller, Unread>,
) -> Result<Response, Error> {
    let Path(name) = name.map_err(|error| malformed(error.body_text()))?;
    let name: PartName =
        name.parse().map_err(|cause| NodeError::new(ErrorCode::FileNotFound, cause))?;

    let volume = admin.store.volume(name.object.collection());
    let Record::Stored(object) = volume.find(&name.object).await? else {
        return Err(ErrorCode::FileNotFound.into());
    };
    let part = object.parts.iter().find(|part| part.variant == name.variant);
    let part = part.ok_or(ErrorCode::FileNotFound)?;

    let pieces = volume.read(&object, part, 0..part.bytes).await?;
    Ok(download(part.bytes, Body::from_stream(pieces)))
}

async fn uploaded(
    State(admin): State<Arc<Admin>>,
    query: Result<Query<UploadedQuery>, QueryRejection>,
    _: ApiRequest<Caller, Unread>,
) -> Result<Json<UploadedPage>, Error> {
    let Query(UploadedQuery { after }) = query.map_err(|error| malformed(error.body_text()))?;
    let Some(bucket) = &admin.recordings_bucket else { return Ok(Json(UploadedPage::default())) };

    let has_own_folder = bucket.has_folder();
    let after = export_key::decode(&after);
    let mut listed = bucket.list_all(&after, UPLOADED_PAGE_MAX).await.map_err(of_bucket)?;
    let last = listed.last().filter(|_| listed.len() == UPLOADED_PAGE_MAX);
    let next = last.map(|last| export_key::encode(&last.name));

    listed.retain(|file| is_media(&file.name));
    let media_files = listed.len();
    let own = admin.log.read(move |rows| {
        listed.retain(|file| is_own(rows, &file.name, has_own_folder));
        listed
    });
    let own = own.await?;
    let skipped = Some(media_files - own.len()).filter(|skipped| *skipped > 0);

    let (recordings, exports) = own
        .into_iter()
        .map(|file| UploadedRecording { name: file.name, bytes: file.bytes, tag: file.tag })
        .partition(|file| is_name(&file.name));
    Ok(Json(UploadedPage { recordings, exports, skipped, next }))
}

async fn uploaded_recording(
    State(admin): State<Arc<Admin>>,
    name: Result<Path<String>, PathRejection>,
    _: ApiRequest<Caller, Unread>,
) -> Result<Response, Error> {
    let Path(name) = name.map_err(|error| malformed(error.body_text()))?;
    let name = export_key::decode(&name);
    let bucket = admin.recordings_bucket.as_ref().filter(|_| is_media(&name));
    let bucket = bucket.ok_or(ErrorCode::FileNotFound)?;

    let has_own_folder = bucket.has_folder();
    let key = name.clone();
    if !admin.log.read(move |rows| is_own(rows, &key, has_own_folder)).await? {
        return Err(ErrorCode::FileNotFound.into());
    }

    let (bucket, name) = bucket.locate(&name);
    let bytes = bucket.len(name).await.map_err(of_bucket)?;
    Ok(download(bytes, Body::from_stream(bucket.read(name, 0, bytes))))
}

fn download(bytes: u64, body: Body) -> Response {
    let headers = [
        (header::CONTENT_TYPE, "application/octet-stream".to_owned()),
        (header::CONTENT_LENGTH, bytes.to_string()),
    ];
    (headers, body).into_response()
}

fn of_bucket(error: io::Error) -> Error {
    if error.kind() == io::ErrorKind::NotFound {
        return ErrorCode::FileNotFound.into();
    }
    let message = format!("the bucket of live.store does not answer: {error}");
    refused(ErrorCode::StorageUnavailable, message, Retry::After(RETRY_AFTER))
}

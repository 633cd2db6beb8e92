//! Descriptions, listings, usage and deletion: `/v1/files`.

use std::{cmp::Reverse, collections::BTreeMap};

use axum::{extract::State, http::request::Parts};
use cluster_http::{
    Error, LowerRole,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters},
};
use cluster_store::FilesRequest;
use futures_util::future::join_all;
use im_core::wire::pb;
use platform_http::protojson::ProtoJson;
use proto::{error::ErrorCode, id::NodeId, im::UserId, store::View, time::LogTime};
use state_chat::files::{self, File, FileCommand, FileId, Position};

use super::{Api, file_id, info, is_in_charge, is_in_reach, require_owner};
use crate::{
    files::{
        failures::{FAILURES_MAX, Failure},
        peer_server::NodeStatus,
    },
    rest::ChatCaller,
};

/// The most files of a page, and the usual number.
const PAGE_MAX: usize = 100;
const ONE: &str = "/v1/files/{file}";

const LIST: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/files",
    ChatCaller::TOKEN.and_in_handler("imAdmin for another user's files"),
    "Lists a user's own files, the newest first. A back end gets those of user, or all.",
)
.names_in_handler()
.query(&["user", "after", "limit", "as"]);
const USAGE: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/files/usage",
    ChatCaller::TOKEN.and_in_handler("imAdmin for another user's files"),
    "Returns a user's own usage and the limits. A back end gets that of user, or the sum.",
)
.names_in_handler()
.query(&["user", "as"]);
const LOOKUP: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/files/lookup",
    ChatCaller::TOKEN,
    "Describes up to 100 files, with fresh links. Those that the caller may not read are left out.",
)
.names_in_handler();
const STATUS: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/files/status",
    ChatCaller::BACKEND,
    "Returns the nodes' free space and recent failures.",
);
const GET: Endpoint<ChatCaller> = Endpoint::get(
    ONE,
    ChatCaller::TOKEN,
    "Describes a file, with fresh links and a content to send. For those who may read it.",
)
.names_in_handler()
.errors(&[ErrorCode::FileNotFound]);
const DELETE: Endpoint<ChatCaller> = Endpoint::delete(
    ONE,
    ChatCaller::TOKEN.and_in_handler("imAdmin for another user's file"),
    "Deletes a file at once, even if messages hold it.",
)
.names_in_handler()
.errors(&[ErrorCode::FileNotFound]);

pub(super) fn endpoints() -> Endpoints<Api> {
    Endpoints::default()
        .serve(LIST, list)
        .serve(USAGE, usage)
        .serve(LOOKUP, lookup)
        .serve(STATUS, status)
        .serve(GET, get)
        .serve(DELETE, delete)
}

async fn get(
    State(api): State<Api>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::FileInfo>, Error> {
    let file = existing(&api, &request.caller, &id).await?;
    Ok(ProtoJson(describe(&api, &request.caller, &request.parts, &file).await?))
}

async fn lookup(
    State(api): State<Api>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::FileLookup>>,
) -> Result<ProtoJson<pb::FileList>, Error> {
    let pb::FileLookup { ids } = request.body()?;
    if ids.len() > PAGE_MAX {
        return Err(Error::TooMany { what: "ids of one request", limit: PAGE_MAX });
    }

    // Ids come from messages, where anybody can write one that is malformed. It names no file.
    let ids: Vec<FileId> = ids.iter().filter_map(|id| id.parse().ok()).collect();
    let reader = request.caller.user.clone();
    let found = read(&api, move |rows| {
        ids.into_iter().filter_map(|id| available(rows, reader.as_ref(), id)).collect::<Vec<_>>()
    });
    let found = found.await?;

    let mut files = Vec::with_capacity(found.len());
    for file in found.iter().filter(|file| is_in_reach(&request.caller, file)) {
        files.push(describe(&api, &request.caller, &request.parts, file).await?);
    }
    Ok(ProtoJson(pb::FileList { files, next: String::new() }))
}

/// What a caller may know of a file.
async fn describe(
    api: &Api,
    caller: &ChatCaller,
    parts: &Parts,
    file: &File,
) -> Result<pb::FileInfo, Error> {
    let info = if is_in_charge(caller, file) { info::full } else { info::public };
    let info = pb::FileInfo { lost: api.is_lost(file.id).await?, ..info(api, caller, file) };
    Ok(within_role(parts, info))
}

/// A moderator opens a file only through the report of its message.
fn within_role(parts: &Parts, info: pb::FileInfo) -> pb::FileInfo {
    if LowerRole::is_of(parts) {
        return pb::FileInfo { url: String::new(), content: None, ..info };
    }
    info
}

async fn delete(
    State(api): State<Api>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::FileInfo>, Error> {
    let file = existing(&api, &request.caller, &id).await?;
    if !is_in_charge(&request.caller, &file) {
        return Err(Error::GrantMissing("imAdmin"));
    }
    let deleted = api.submit(&FileCommand::Delete { file: file.id }).await?;
    Ok(ProtoJson(within_role(&request.parts, info::full(&api, &request.caller, &deleted))))
}

async fn list(
    State(api): State<Api>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::FileList>, Error> {
    let query = request.query()?;
    let owner = owner(&request.caller, &query)?;
    let after = given(&query, "after").map(parse_position).transpose()?;
    let limit = given(&query, "limit").map(str::parse).transpose();
    let limit = limit.map_err(|_| Error::field("limit", "is not a number"))?;
    let limit = limit.filter(|limit| *limit > 0).unwrap_or(PAGE_MAX).min(PAGE_MAX);
    let found = read(&api, move |rows| {
        let mut page = files::list(rows, owner.as_ref(), after, limit + 1);
        let has_more = page.len() > limit;
        page.truncate(limit);
        let last = page.last().filter(|_| has_more).map(Position::of);
        page.retain(|file| !files::is_withheld(rows, file.id));
        (page, last)
    });
    let (page, last) = found.await?;
    let next = last.map(|last| format!("{}-{}", last.created_at.0, last.id)).unwrap_or_default();

    let mut files = Vec::with_capacity(page.len());
    for file in &page {
        files.push(describe(&api, &request.caller, &request.parts, file).await?);
    }
    Ok(ProtoJson(pb::FileList { files, next }))
}

async fn usage(
    State(api): State<Api>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::FileUsage>, Error> {
    let owner = owner(&request.caller, &request.query()?)?;
    let usage = read(&api, move |rows| files::usage(rows, owner.as_ref())).await?;
    Ok(ProtoJson(info::usage(usage, &api.limits.get())))
}

async fn status(
    State(api): State<Api>,
    _: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::FileStatus>, Error> {
    let usage = read(&api, |rows| files::usage(rows, None)).await?;
    let mut status = pb::FileStatus {
        usage: Some(info::usage(usage, &api.limits.get())),
        bucket: api.volume.bucket().map(|bucket| bucket.location("")).unwrap_or_default(),
        ..pb::FileStatus::default()
    };
    let asked = api.context.log.reachable().into_iter().map(|node| status_of(&api, node));
    for (node, answer) in join_all(asked).await.into_iter().flatten() {
        let (node, NodeStatus { free_bytes, cache_bytes, failures }) = (node.0.into(), answer);
        status.nodes.push(pb::FileNode { node, free_bytes, cache_bytes });
        status.failures.extend(failures.into_iter().map(|Failure { at, file, step, reason }| {
            pb::FileFailure {
                at: at.0,
                node,
                file: file.to_string(),
                step: step.name().into(),
                reason,
            }
        }));
    }
    status.failures.sort_by_key(|failure| Reverse(failure.at));
    status.failures.truncate(FAILURES_MAX);
    Ok(ProtoJson(status))
}

async fn status_of(api: &Api, node: NodeId) -> Option<(NodeId, NodeStatus)> {
    let is_own = node == api.node;
    Some((
        node,
        if is_own {
            NodeStatus::of(api).await
        } else {
            api.peers.ask(node, &FilesRequest::Status).await.ok()?
        },
    ))
}

/// Reads rows with all that any node has acknowledged.
async fn read<T: Send + 'static>(
    api: &Api,
    look: impl FnOnce(&dyn View) -> T + Send + 'static,
) -> Result<T, Error> {
    api.context.log.linearizable().await?;
    Ok(api.context.log.read(look).await?)
}

async fn existing(api: &Api, caller: &ChatCaller, id: &str) -> Result<File, Error> {
    let id = file_id(id)?;
    let reader = caller.user.clone();
    let file = read(api, move |rows| available(rows, reader.as_ref(), id)).await?;
    file.filter(|file| is_in_reach(caller, file)).ok_or_else(|| ErrorCode::FileNotFound.into())
}

/// A file, unless it is only kept for a report, or `reader` may not read it. `None` is a back end.
fn available(rows: &dyn View, reader: Option<&UserId>, id: FileId) -> Option<File> {
    let file = files::get(rows, id).filter(|_| !files::is_withheld(rows, id))?;
    reader.is_none_or(|user| files::may_read(rows, user, &file)).then_some(file)
}

/// Whose files a request is about; `None`: everybody's.
fn owner(caller: &ChatCaller, query: &BTreeMap<String, String>) -> Result<Option<UserId>, Error> {
    // An id has no spaces: there was a plus that was not escaped.
    let named = given(query, "user").map(|user| user.replace(' ', "+").parse::<UserId>());
    let named = named.transpose().map_err(|cause| Error::field("user", cause))?;
    if let Some(user) = &named {
        caller.check_may_manage(user)?;
    } else {
        require_owner(caller)?;
    }
    Ok(named.or_else(|| caller.user.clone()))
}

fn given<'a>(query: &'a BTreeMap<String, String>, name: &str) -> Option<&'a str> {
    query.get(name).map(String::as_str).filter(|value| !value.is_empty())
}

fn parse_position(text: &str) -> Result<Position, Error> {
    let position = text.split_once('-').and_then(|(at, id)| {
        Some(Position { created_at: LogTime(at.parse().ok()?), id: id.parse().ok()? })
    });
    position.ok_or_else(|| Error::field("after", "is not the next of a page"))
}

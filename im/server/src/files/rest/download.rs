//! Downloads by signed links. Whatever a file holds, a browser must not run it.

use axum::{
    body::Body,
    extract::{FromRequestParts as _, State},
    http::{HeaderValue, Method, Uri, header, request::Parts},
    response::Response,
};
use cluster_http::{
    Error, Reach,
    endpoint::{Anonymous, ApiRequest, Endpoint, Endpoints, Unread},
};
use cluster_store::FilesRequest;
use futures_util::TryStreamExt as _;
use im_core::links::Links;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use platform_files::RangeRequest;
use platform_formats::MediaType;
use proto::error::ErrorCode;
use state_chat::{
    exports, files,
    files::{File, Stage, Variant},
};
use state_cluster::objects;

use super::Api;
use crate::{files::fetch::Source, rest::ChatCaller};

/// All but what RFC 8187 section 3.2.1 certainly allows in `filename*`.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');
const PROTECTIONS: [(&str, &str); 4] = [
    ("x-content-type-options", "nosniff"),
    ("content-security-policy", "default-src 'none'; sandbox"),
    ("cross-origin-resource-policy", "cross-origin"),
    ("referrer-policy", "no-referrer"),
];

const DOWNLOAD: Endpoint<Anonymous> = Endpoint::get(
    "/v1/files/{file}/{name}",
    Anonymous::proof_in_handler("the signature of the link"),
    "Returns a file or its thumbnail by a signed link. Takes Range and conditional requests.",
)
.query(&["variant", "by", "login", "until", "sig"])
.errors(&[ErrorCode::FileNotFound, ErrorCode::FileLost, ErrorCode::LinkInvalid]);

pub(super) fn endpoints() -> Endpoints<Api> {
    Endpoints::default().serve(DOWNLOAD, download)
}

async fn download(
    State(api): State<Api>,
    request: ApiRequest<Anonymous, Unread>,
) -> Result<Response, Error> {
    let mut parts = request.parts;
    let uri = parts.uri.clone();
    let link = uri.path_and_query().map_or("", |link| link.as_str());
    let (address, left_s) = api.context.chat.links.verify(link)?;
    if Links::provenance_of(link).has_ended(&api.context.log.state()) {
        return Err(ErrorCode::LinkInvalid.into());
    }
    let file = api.find(address.file, |file| file.stored().is_some()).await?;
    let file = file.ok_or(ErrorCode::FileNotFound)?;
    if is_shut_out(&api, &file).await? && !is_for_operator(&api, link, &mut parts).await {
        return Err(ErrorCode::ApplicationSuspended.into());
    }
    if let Some(login) = Links::login_of(link)
        && api.context.chat.has_login_ended(login).await?
    {
        return Err(ErrorCode::LinkInvalid.into());
    }

    let Parts { method, headers, .. } = parts;
    let source = source(&api, &file, address.variant, &uri).await.ok_or(ErrorCode::FileNotFound)?;
    let id = file.id;
    let standing = api
        .context
        .log
        .read(move |rows| (files::is_withheld(rows, id), objects::is_lost(rows, &id.to_string())));
    let (is_withheld, is_lost) = standing.await?;
    if is_withheld && !api.context.chat.links.is_of_report(link) {
        return Err(ErrorCode::FileNotFound.into());
    }
    if is_lost {
        return Err(ErrorCode::FileLost.into());
    }

    let etag = format!("\"{}\"", hex::encode(source.part.sha256));
    let mut response = match RangeRequest::conditional(&headers, source.part.bytes, &etag) {
        Ok(asked) if method == Method::HEAD => asked.answer(&source.part.mime, Body::empty()),
        Ok(asked) => asked.answer(&source.part.mime, body(&api, &source, asked).await?),
        Err(response) => *response,
    };
    let described = [
        ("etag", etag),
        ("cache-control", format!("private, max-age={left_s}, immutable")),
        ("content-disposition", disposition(&file, &source)),
    ];
    let protections = PROTECTIONS.map(|(name, value)| (name, value.to_owned()));
    for (name, value) in described.into_iter().chain(protections) {
        let value = HeaderValue::try_from(value).map_err(|_| Error::Internal)?;
        response.headers_mut().insert(name, value);
    }
    if response.status().is_client_error() {
        response.headers_mut().remove(header::CACHE_CONTROL);
    }
    Ok(response)
}

/// Whether a file is the upload or the export of a user whose application is suspended or deleted.
async fn is_shut_out(api: &Api, file: &File) -> Result<bool, Error> {
    let log = &api.context.log;
    let applications = log.state().applications.clone();
    match &file.owner {
        Some(owner) => Ok(applications.is_shut_out(owner.as_str())),
        None if applications.has_shut_out() => {
            let file = file.clone();
            let is_export = log.read(move |rows| {
                exports::is_export_of(rows, &file, &|user| applications.is_shut_out(user.as_str()))
            });
            Ok(is_export.await?)
        }
        None => Ok(false),
    }
}

/// A link does not say who has asked for it. So those who run the cluster add their token, unless
/// they follow the link of a report.
async fn is_for_operator(api: &Api, link: &str, parts: &mut Parts) -> bool {
    api.context.chat.links.is_of_report(link)
        || ChatCaller::from_request_parts(parts, api)
            .await
            .is_ok_and(|caller| matches!(caller.reach, Reach::Everything))
}

/// Where a variant is. Of an upload there is only the original, for the back end that reviews it.
async fn source(api: &Api, file: &File, variant: Variant, uri: &Uri) -> Option<Source> {
    let (part, nodes) = match &file.stage {
        Stage::Stored(stored) => (stored.part(variant)?.clone(), stored.nodes.clone()),
        Stage::Uploading(_) if !uri.path().ends_with(&api.review_name(file.id)) => return None,
        Stage::Uploading(upload) if upload.node == api.node => {
            (api.in_review.lock().get(&file.id)?.clone(), vec![upload.node])
        }
        Stage::Uploading(upload) => {
            let request = FilesRequest::InReview { file: file.id };
            (api.peers.ask::<Option<_>>(upload.node, &request).await.ok()??, vec![upload.node])
        }
    };
    Some(Source { file: file.id, part, nodes })
}

async fn body(api: &Api, source: &Source, asked: RangeRequest) -> Result<Body, Error> {
    let pieces = api.read(source, asked.range()).await?;
    Ok(Body::from_stream(pieces.inspect_ok(|piece| {
        metrics::counter!("stoa_files_sent_bytes_total").increment(piece.len() as u64);
    })))
}

fn disposition(file: &File, source: &Source) -> String {
    let is_inline = MediaType::from_mime(&source.part.mime).is_inline();
    let kind = if is_inline { "inline" } else { "attachment" };
    if file.name.is_empty() || source.part.variant != Variant::Original {
        return kind.to_owned();
    }
    format!("{kind}; filename*=UTF-8''{}", utf8_percent_encode(&file.name, ESCAPED))
}

//! Keys from a vendor's server, by SPEKE 1 and 2.

use std::{sync::Arc, time::Duration};

use media_model::{
    Fault, FaultKind,
    encryption::{Encryption, KeyServer},
};
use media_package::{
    KeyId, Protection,
    cpix::{ANSWER_BYTES_MAX, KeyRequest},
};
use platform_runtime::conditions::{Condition, MINUTE};
use proto::error::{ErrorCode, NodeError};
use reqwest::{Method, StatusCode, header};

use crate::{
    api::Error,
    playback::{
        cache::Cache,
        keys::{self, KeySet, Member},
    },
    sources::Sources,
};

/// Below the gateway's limit, so that the viewer hears the cause.
const ANSWER_WITHIN: Duration = Duration::from_secs(8);
/// Some thousand presentations.
const CACHE_BYTES_MAX: usize = 16 << 20;

const KEY_SERVER_FAILING: Condition = Condition::new(
    "keyServerFailing",
    "Check the key server. Protected assets do not play meanwhile.",
    "/docs/library/playback.html#if-it-does-not-work",
)
.after(MINUTE);

/// Asks key servers, and remembers their answers. Cheap to clone.
#[derive(Clone)]
pub(crate) struct KeyServers {
    sources: Sources,
    answers: Cache<Arc<KeySet>>,
}

impl KeyServers {
    pub(crate) fn new(sources: &Sources) -> Self {
        for outcome in ["ok", "failed"] {
            metrics::counter!("stoa_library_key_requests_total", "outcome" => outcome).increment(0);
        }
        Self { sources: sources.clone(), answers: Cache::new() }
    }

    /// The keys of these files, from memory if this node has asked before.
    pub(crate) async fn remembered(
        &self,
        encryption: &Encryption,
        server: &KeyServer,
        members: &[Member<'_>],
    ) -> Result<Arc<KeySet>, Error> {
        let (request, names) = keys::request(encryption, server, members);
        let (this, url) = (self.clone(), server.url.clone());
        let cache_key = KeyId::derived(&[url.as_bytes(), format!("{request:?}").as_bytes()]);
        let ask = async move {
            let answer = this.ask(&url, &request, names).await;
            let (keys, bytes) =
                answer.map_err(|fault| NodeError::new(ErrorCode::KeyServerFailed, fault))?;
            Ok((Arc::new(keys), bytes))
        };
        self.answers.get(cache_key.to_string(), CACHE_BYTES_MAX, ask).await
    }

    /// The keys of these files, for one use.
    pub(crate) async fn fresh(
        &self,
        encryption: &Encryption,
        server: &KeyServer,
        members: &[Member<'_>],
    ) -> Result<KeySet, Fault> {
        let (request, names) = keys::request(encryption, server, members);
        Ok(self.ask(&server.url, &request, names).await?.0)
    }

    /// The keys, and about their size.
    async fn ask(
        &self,
        url: &str,
        request: &KeyRequest,
        names: Vec<String>,
    ) -> Result<(KeySet, usize), Fault> {
        let answer = self.post(url, request).await;
        let outcome = if answer.is_ok() { "ok" } else { "failed" };
        metrics::counter!("stoa_library_key_requests_total", "outcome" => outcome).increment(1);
        let (mut protections, bytes) = answer.inspect_err(|fault| {
            tracing::warn!(resource_id = request.content_id, %fault, "key request failed");
            KEY_SERVER_FAILING
                .occurred("", format_args!("Requests for content keys keep failing: {fault}"));
        })?;
        KEY_SERVER_FAILING.clear("");
        let shared = protections.pop_if(|_| names.is_empty());
        let each = || KeySet::PerRendition(names.into_iter().zip(protections).collect());
        Ok((shared.map_or_else(each, KeySet::Shared), bytes))
    }

    async fn post(
        &self,
        url: &str,
        request: &KeyRequest,
    ) -> Result<(Vec<Protection>, usize), Fault> {
        let failed = |kind, cause: &dyn std::fmt::Display| {
            Fault::new(kind, format_args!("the key server gave no keys: {cause}"))
        };
        // The URL may hold a ticket.
        let unreachable = |error: reqwest::Error| {
            failed(FaultKind::Unreachable, &crate::sources::fault_of(&error).message)
        };
        let mut post = self.sources.request(Method::POST, url)?.timeout(ANSWER_WITHIN);
        if request.is_version_2 {
            post = post.header("x-speke-version", "2.0");
        }
        let post = post.header(header::CONTENT_TYPE, "application/xml").body(request.document());
        let mut response = post.send().await.map_err(unreachable)?;
        let status = response.status();
        if !status.is_success() {
            let is_transient = status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS;
            let kind = if is_transient { FaultKind::Unreachable } else { FaultKind::SourceRefused };
            return Err(failed(kind, &format_args!("it answered {status}")));
        }
        let mut answer = Vec::new();
        while answer.len() <= ANSWER_BYTES_MAX
            && let Some(chunk) = response.chunk().await.map_err(unreachable)?
        {
            answer.extend_from_slice(&chunk);
        }
        let protections = request
            .read_answer(&answer)
            .map_err(|error| failed(FaultKind::SourceRefused, &error))?;
        Ok((protections, answer.len()))
    }
}

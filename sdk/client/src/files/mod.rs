//! Uploads and downloads.

mod download;
mod upload;

use std::sync::Arc;

use reqwest::Method;
use sdk_core::pb::{self, Json as _};
use serde_json::Value;

pub(crate) use self::{
    download::{Downloads, erase_download, erase_partial_downloads},
    upload::{Upload, UploadEvent, copy_to_outbox},
};
use crate::{Error, server, tokens::Tokens};

/// The content of a message with a file, with fresh links.
async fn describe(tokens: &Arc<Tokens>, id: &str) -> Result<pb::Content, Error> {
    let request = tokens.server.rest(Method::GET, &["files", id]).await?;
    let mut description = server::read_json(tokens.send(request).await?).await?;
    let content = description.get_mut("content").map(Value::take);
    let content = content.ok_or_else(|| Error::unreachable("the file is not complete yet"))?;

    // The schema's reader refuses what a later server adds. Any file can go as a plain one.
    Ok(pb::Content::from_value(content).unwrap_or_else(|_| {
        let file = pb::File {
            id: id.to_owned(),
            url: server::text(&description, "url"),
            name: server::text(&description, "name"),
            mime: server::text(&description, "mime"),
            bytes: server::text(&description, "bytes").parse().unwrap_or_default(),
            digest: server::text(&description, "sha256"),
        };
        pb::Content { kind: Some(pb::content::Kind::File(pb::FileContent { file: Some(file) })) }
    }))
}

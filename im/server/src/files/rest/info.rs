//! Rows in wire form.

use im_core::wire::pb;
use platform_formats::{Kind, MediaType};
use state_chat::{
    files::{Address, File, Part, Stored, Thumbnail, Usage, Variant},
    model::{
        Content,
        message::{self, Preview},
    },
    to_wire,
};

use super::Api;
use crate::{files::Limits, rest::ChatCaller};

/// What every reader of a file sees.
pub(super) fn public(api: &Api, caller: &ChatCaller, file: &File) -> pb::FileInfo {
    let info = pb::FileInfo {
        id: file.id.to_string(),
        name: file.name.clone(),
        bytes: file.charged_bytes,
        created_at: file.created_at.0,
        ..pb::FileInfo::default()
    };
    let Some((stored, original)) = file.stored().zip(file.original()) else { return info };
    let links = caller.links(&api.context.chat);
    let mut content = to_wire::content(&content(file, stored, original, &api.limits.get()));
    links.add_to_content(&mut content);
    pb::FileInfo {
        complete: true,
        bytes: original.bytes,
        mime: original.mime.clone(),
        sha256: hex::encode(original.sha256),
        url: links.sign(Address::original(file.id), &file.name),
        content: Some(content),
        ..info
    }
}

/// What its owner and back ends see.
pub(super) fn full(api: &Api, caller: &ChatCaller, file: &File) -> pb::FileInfo {
    let stored = file.stored().into_iter().flat_map(|stored| &stored.nodes);
    let nodes = stored.chain(file.upload().map(|upload| &upload.node));
    pb::FileInfo {
        owner: file.owner.as_ref().map(ToString::to_string).unwrap_or_default(),
        expires_at: file.expires_at.map_or(0, |at| at.0),
        references: file.references,
        nodes: nodes.map(|node| node.0.into()).collect(),
        ..public(api, caller, file)
    }
}

pub(super) const fn usage(
    Usage { bytes, files, uploads }: Usage,
    limits: &Limits,
) -> pb::FileUsage {
    let Limits { quota_bytes, file_bytes_max, media_bytes_max, .. } = *limits;
    pb::FileUsage { bytes, files, uploads, quota_bytes, file_bytes_max, media_bytes_max }
}

/// The message that suits a file.
fn content(row: &File, stored: &Stored, original: &Part, limits: &Limits) -> Content {
    let file = message::File {
        url: Address::original(row.id).to_string(),
        name: row.name.clone(),
        mime: original.mime.clone(),
        bytes: original.bytes,
        digest: hex::encode(original.sha256),
    };
    let (preview, duration_ms) = (preview(row, stored), stored.media.duration_ms);
    let is_small = original.bytes <= limits.media_bytes_max;
    let media_type = MediaType::from_mime(&original.mime);
    // Most browsers decode no HEIC, so without a thumbnail they would show nothing.
    let is_visible = media_type != MediaType::Heic || !preview.thumbnail.is_empty();
    match media_type.kind() {
        Kind::Image if is_small && is_visible => Content::Image { file, preview },
        Kind::Audio if is_small => Content::Voice { file, duration_ms },
        Kind::Video => Content::Video { file, preview, duration_ms },
        Kind::Image | Kind::Audio | Kind::Document => Content::File { file },
    }
}

fn preview(file: &File, stored: &Stored) -> Preview {
    let media = &stored.media;
    let thumbnail = stored.part(Variant::Small).map(|_| Thumbnail {
        address: Address { file: file.id, variant: Variant::Small },
        is_animated: media.is_animated,
        blurhash: media.blurhash.clone(),
    });
    let thumbnail = thumbnail.map(|thumbnail| thumbnail.to_string()).unwrap_or_default();
    Preview { width: media.width, height: media.height, thumbnail }
}

//! Contents and options of messages, read from the wire schema.

use std::collections::BTreeSet;

use cluster_http::Error;
use proto::{
    im::{
        id::{Sequence, UserId},
        reject::{LimitKind, Reject},
    },
    time::LogTime,
};
use state_chat::{
    files::{Address, Thumbnail},
    model::{
        command::OptionsChange,
        limit::ATTACHMENTS_MAX,
        message::{
            Attachment, Content, File, Mentions, MergedItem, MessageOptions, Preview, Priority,
        },
    },
    to_wire::names,
};

use super::{text, time};
use crate::{
    links::address_in,
    wire::pb::{self, content::Kind},
};

/// The longest blurhash; one of 7 x 8 components has 116 bytes.
const BLURHASH_BYTES_MAX: usize = 128;

/// A content that a client sends. Links to uploaded files become their addresses.
///
/// # Errors
/// It is missing or invalid.
pub fn read(content: Option<pb::Content>) -> Result<Content, Error> {
    let kind = content.and_then(|content| content.kind);
    let kind = kind.ok_or(Error::Malformed("content is missing or of no known kind"))?;
    Ok(match kind {
        Kind::Text(pb::Text { text, attachments }) if attachments.is_empty() => {
            Content::Text { text }
        }
        Kind::Text(pb::Text { text, attachments }) => {
            Content::TextWithFiles { text, attachments: read_attachments(attachments)? }
        }
        Kind::Image(image) => {
            let (file, preview) = read_image(image)?;
            Content::Image { file, preview }
        }
        Kind::Voice(voice) => {
            Content::Voice { file: file(voice.file)?, duration_ms: voice.duration_ms }
        }
        Kind::Video(video) => {
            let duration_ms = video.duration_ms;
            let (file, preview) = read_video(video)?;
            Content::Video { file, preview, duration_ms }
        }
        Kind::File(content) => Content::File { file: file(content.file)? },
        Kind::Location(place) => Content::Location {
            latitude_e6: place.latitude_e6,
            longitude_e6: place.longitude_e6,
            title: place.title,
        },
        Kind::Custom(custom) if custom.imitates_text() => {
            let cause = r"binary data must not be the bytes \xfftext\xff followed by UTF-8";
            return Err(Error::field("custom.data", cause));
        }
        Kind::Custom(custom) => Content::Custom {
            data: custom.stored_data(),
            kind: custom.kind,
            summary: custom.summary,
        },
        Kind::Merged(merged) => Content::Merged {
            title: merged.title,
            items: merged.items.into_iter().map(merged_item).collect(),
        },
        Kind::Tip(_) => return Err(Error::Malformed("tips are sent by the server only")),
    })
}

/// The content of an edit. With `clears_attachments`, a text says that it has none, where a plain
/// one would keep the message's.
pub(super) fn read_edited(
    content: Option<pb::Content>,
    clears_attachments: bool,
) -> Result<Content, Error> {
    match read(content)? {
        Content::Text { text } if clears_attachments => {
            Ok(Content::TextWithFiles { text, attachments: Vec::new() })
        }
        Content::TextWithFiles { .. } if clears_attachments => {
            Err(Error::field("clearAttachments", "this contradicts the content's attachments"))
        }
        content => Ok(content),
    }
}

fn read_attachments(attachments: Vec<pb::Attachment>) -> Result<Vec<Attachment>, Error> {
    if attachments.len() > ATTACHMENTS_MAX {
        let limit = u32::try_from(ATTACHMENTS_MAX).unwrap_or(u32::MAX);
        return Err(Reject::TooMany { what: LimitKind::Attachments, limit }.into());
    }
    attachments.into_iter().map(read_attachment).collect()
}

fn read_attachment(attachment: pb::Attachment) -> Result<Attachment, Error> {
    match attachment.kind {
        Some(pb::attachment::Kind::Image(image)) => {
            let (file, preview) = read_image(image)?;
            Ok(Attachment::Image { file, preview })
        }
        Some(pb::attachment::Kind::Video(video)) => {
            let duration_ms = video.duration_ms;
            let (file, preview) = read_video(video)?;
            Ok(Attachment::Video { file, preview, duration_ms })
        }
        Some(pb::attachment::Kind::File(content)) => {
            Ok(Attachment::File { file: file(content.file)? })
        }
        None => Err(Error::field("attachments", "each must be an image, a video or a file")),
    }
}

fn read_image(image: pb::Image) -> Result<(File, Preview), Error> {
    let thumbnail = thumbnail(image.thumbnail, image.blurhash, image.animated)?;
    Ok((file(image.file)?, Preview { width: image.width, height: image.height, thumbnail }))
}

fn read_video(video: pb::Video) -> Result<(File, Preview), Error> {
    let thumbnail = thumbnail(video.thumbnail, video.blurhash, false)?;
    Ok((file(video.file)?, Preview { width: video.width, height: video.height, thumbnail }))
}

fn file(file: Option<pb::File>) -> Result<File, Error> {
    let pb::File { url, name, mime, bytes, digest, id } =
        file.ok_or(Error::Malformed("file is missing"))?;
    let address = if url.is_empty() && !id.is_empty() {
        Some(Address::original(id.parse().map_err(|cause| Error::field("file.id", cause))?))
    } else {
        address_in(&url)
    };
    let url = address.map_or(url, |address| address.to_string());
    Ok(File { url, name, mime, bytes, digest })
}

fn thumbnail(url: String, blurhash: String, is_animated: bool) -> Result<String, Error> {
    if blurhash.len() > BLURHASH_BYTES_MAX {
        return Err(Error::field("blurhash", format!("is longer than {BLURHASH_BYTES_MAX} bytes")));
    }
    let stored = |address| Thumbnail { address, is_animated, blurhash }.to_string();
    Ok(address_in(&url).map_or(url, stored))
}

fn merged_item(item: pb::MergedItem) -> MergedItem {
    MergedItem { sender: item.sender, at: LogTime(item.at), text: item.text }
}

/// Parses a message's delivery options.
///
/// # Errors
/// A field is invalid; the error names it.
pub fn read_options(options: Option<pb::Options>) -> Result<MessageOptions, Error> {
    let options = options.unwrap_or_default();
    let priority = options.priority();
    Ok(MessageOptions {
        no_unread: options.no_unread,
        no_push: options.no_push,
        wants_receipt: options.wants_receipt,
        ttl: options.ttl_ms.map(|ttl| time::duration("ttlMs", ttl)).transpose()?,
        mentions: Mentions {
            all: options.mention_all,
            users: text::users("mentions", &options.mentions)?,
        },
        priority: read_priority(priority),
        reply_to: options.reply_to.map(Sequence),
        thread: options.thread.map(Sequence),
        data: options.data,
    })
}

/// Reads the options of an edit.
///
/// # Errors
/// A mention is no id, or mentions are both given and cleared.
pub fn read_options_change(options: pb::EditOptions) -> Result<OptionsChange, Error> {
    let users: BTreeSet<UserId> = text::users("mentions", &options.mentions)?;
    if options.clear_mentions && !users.is_empty() {
        return Err(Error::field("options.clearMentions", "this contradicts mentions"));
    }
    let mentions = (options.clear_mentions || !users.is_empty()).then_some(users);
    Ok(OptionsChange { mentions, mention_all: options.mention_all, data: options.data })
}

/// The options of an edit in wire form.
#[must_use]
pub fn write_options_change(change: &OptionsChange) -> pb::EditOptions {
    pb::EditOptions {
        mentions: names(change.mentions.iter().flatten()),
        clear_mentions: change.mentions.as_ref().is_some_and(BTreeSet::is_empty),
        mention_all: change.mention_all,
        data: change.data.clone(),
    }
}

pub(crate) const fn read_priority(priority: pb::Priority) -> Priority {
    match priority {
        pb::Priority::Normal => Priority::Normal,
        pb::Priority::Low => Priority::Low,
        pb::Priority::High => Priority::High,
    }
}

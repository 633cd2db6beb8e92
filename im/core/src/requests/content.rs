//! Conversion of message content and options to and from the wire schema.

use std::collections::BTreeSet;

use cluster_http::Error;
use proto::{
    im::{
        Role,
        id::{Sequence, UserId},
        reject::{LimitKind, Reject},
    },
    time::LogTime,
};
use state_chat::{
    files::{Address, Thumbnail, Variant},
    model::{
        command::OptionsChange,
        limit::ATTACHMENTS_MAX,
        message::{
            Attachment, Body, Content, File, Mentions, MergedItem, Message, MessageOptions,
            Preview, Priority, RemovalReason, SystemMessage,
        },
    },
};

use super::{text, threads, time};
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

pub(crate) const fn write_priority(priority: Priority) -> pb::Priority {
    match priority {
        Priority::Normal => pb::Priority::Normal,
        Priority::Low => pb::Priority::Low,
        Priority::High => pb::Priority::High,
    }
}

pub(crate) fn write_message(message: &Message) -> pb::Message {
    match &message.body {
        // An old row of a removed message may hold more than its tombstone.
        Body::Gone { how, by, at } => write_fields(&message.tombstone(*how, by.clone(), *at)),
        Body::Content(_) => write_fields(message),
    }
}

fn write_fields(message: &Message) -> pb::Message {
    let (content, gone) = match &message.body {
        Body::Content(content) => (Some(write(content)), None),
        Body::Gone { how, by, at } => {
            let how = match how {
                RemovalReason::Recalled => pb::GoneHow::Recalled,
                RemovalReason::Deleted => pb::GoneHow::Deleted,
                RemovalReason::Expired => pb::GoneHow::Expired,
            };
            (None, Some(pb::Gone { how: how.into(), by: name(by.as_ref()), at: at.0 }))
        }
    };
    pb::Message {
        seq: message.seq.0,
        at: message.at.0,
        sender: name(message.sender.as_ref()),
        // The server's own messages have no key.
        cmid: message.sender.as_ref().map(|_| message.key.0.to_vec().into()).unwrap_or_default(),
        content,
        gone,
        options: write_options(&message.options),
        revision: message.revision,
        edits: message.edits.into(),
        edited_at: message.edited_at.map_or(0, |at| at.0),
        reactions: message.reactions.clone(),
        pinned: message.pinned,
        own_reactions: message.own_reactions.clone(),
        thread: message.thread.as_ref().map(threads::write_summary),
    }
}

/// `None` where everything is as usual: most messages are plain.
pub(crate) fn write_options(options: &MessageOptions) -> Option<pb::Options> {
    (*options != MessageOptions::default()).then(|| pb::Options {
        reply_to: options.reply_to.map(|seq| seq.0),
        thread: options.thread.map(|root| root.0),
        mentions: names(&options.mentions.users),
        mention_all: options.mentions.all,
        no_unread: options.no_unread,
        no_push: options.no_push,
        wants_receipt: options.wants_receipt,
        ttl_ms: options.ttl.map(super::output::millis),
        priority: write_priority(options.priority).into(),
        data: options.data.clone(),
    })
}

/// Uploaded files get their addresses; `Links` turns those into links.
pub(crate) fn write(content: &Content) -> pb::Content {
    let kind = match content {
        Content::Text { text } | Content::TextWithFiles { text, .. } => {
            let attachments = content.attachments().iter().map(write_attachment).collect();
            Kind::Text(pb::Text { text: text.clone(), attachments })
        }
        Content::Image { file, preview } => Kind::Image(write_image(file, preview)),
        Content::Voice { file, duration_ms } => {
            Kind::Voice(pb::Voice { file: write_file(file), duration_ms: *duration_ms })
        }
        Content::Video { file, preview, duration_ms } => {
            Kind::Video(write_video(file, preview, *duration_ms))
        }
        Content::File { file } => Kind::File(pb::FileContent { file: write_file(file) }),
        Content::Location { latitude_e6, longitude_e6, title } => Kind::Location(pb::Location {
            latitude_e6: *latitude_e6,
            longitude_e6: *longitude_e6,
            title: title.clone(),
        }),
        Content::Custom { kind, data, summary } => {
            Kind::Custom(pb::Custom::from_stored(kind.clone(), data, summary.clone()))
        }
        Content::Merged { title, items } => Kind::Merged(pb::Merged {
            title: title.clone(),
            items: items
                .iter()
                .map(|item| pb::MergedItem {
                    sender: item.sender.clone(),
                    at: item.at.0,
                    text: item.text.clone(),
                })
                .collect(),
        }),
        Content::Tip(tip) => Kind::Tip(write_group_notice(tip)),
    };
    pb::Content { kind: Some(kind) }
}

fn write_attachment(attachment: &Attachment) -> pb::Attachment {
    use pb::attachment::Kind;
    let kind = match attachment {
        Attachment::Image { file, preview } => Kind::Image(write_image(file, preview)),
        Attachment::Video { file, preview, duration_ms } => {
            Kind::Video(write_video(file, preview, *duration_ms))
        }
        Attachment::File { file } => Kind::File(pb::FileContent { file: write_file(file) }),
    };
    pb::Attachment { kind: Some(kind) }
}

fn write_file(file: &File) -> Option<pb::File> {
    let File { url, name, mime, bytes, digest } = file.clone();
    let id = Address::parse(&url).map(|address| address.file.to_string()).unwrap_or_default();
    Some(pb::File { url, name, mime, bytes, digest, id })
}

fn write_image(file: &File, preview: &Preview) -> pb::Image {
    let Preview { width, height, thumbnail } = preview.clone();
    let image = pb::Image { file: write_file(file), width, height, ..pb::Image::default() };
    let Some(Thumbnail { address, is_animated, blurhash }) = Thumbnail::parse(&thumbnail) else {
        return pb::Image { thumbnail, ..image };
    };
    let large = (address.variant != Variant::Original)
        .then(|| Address { variant: Variant::Large, ..address }.to_string());
    pb::Image {
        thumbnail: address.to_string(),
        large_thumbnail: large.unwrap_or_default(),
        blurhash,
        animated: is_animated,
        ..image
    }
}

fn write_video(file: &File, preview: &Preview, duration_ms: u32) -> pb::Video {
    let pb::Image { file, width, height, thumbnail, large_thumbnail, blurhash, .. } =
        write_image(file, preview);
    pb::Video { file, width, height, thumbnail, duration_ms, large_thumbnail, blurhash }
}

fn write_group_notice(tip: &SystemMessage) -> pb::Tip {
    let one = |user: &UserId| vec![user.to_string()];
    let kind = |kind: &str| pb::Tip { kind: kind.to_owned(), ..pb::Tip::default() };
    match tip {
        SystemMessage::Created { by } => pb::Tip { by: name(by.as_ref()), ..kind("created") },
        SystemMessage::Joined { users, count, by } => {
            pb::Tip { users: names(users), count: *count, by: name(by.as_ref()), ..kind("joined") }
        }
        SystemMessage::Left { user } => pb::Tip { users: one(user), count: 1, ..kind("left") },
        SystemMessage::Removed { users, count, by } => {
            pb::Tip { users: names(users), count: *count, by: name(by.as_ref()), ..kind("removed") }
        }
        SystemMessage::OwnerChanged { to } => {
            pb::Tip { users: one(to), count: 1, ..kind("owner_changed") }
        }
        SystemMessage::RoleChanged { user, role } => pb::Tip {
            users: one(user),
            count: 1,
            value: role_name(*role).to_owned(),
            ..kind("role_changed")
        },
        SystemMessage::Renamed { name: new, by } => {
            pb::Tip { value: new.clone(), by: name(by.as_ref()), ..kind("renamed") }
        }
        SystemMessage::NoticeChanged { by } => {
            pb::Tip { by: name(by.as_ref()), ..kind("notice_changed") }
        }
        SystemMessage::MutedAll { on, by } => {
            pb::Tip { on: *on, by: name(by.as_ref()), ..kind("muted_all") }
        }
    }
}

const fn role_name(role: Role) -> &'static str {
    match role {
        Role::Member => "member",
        Role::Admin => "admin",
        Role::Owner => "owner",
    }
}

pub(crate) fn name(user: Option<&UserId>) -> String {
    user.map(ToString::to_string).unwrap_or_default()
}

pub(crate) fn names<'a>(users: impl IntoIterator<Item = &'a UserId>) -> Vec<String> {
    users.into_iter().map(ToString::to_string).collect()
}

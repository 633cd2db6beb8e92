//! Messages and their contents.

use alloc::{borrow::ToOwned as _, string::ToString as _, vec};

use proto::im::{ConversationId, Role, UserId};
use proto_chat::{self as pb, content::Kind};
use state_machine::chat_files::{Address, Thumbnail, Variant};

use super::{millis, names, or_empty};
use crate::model::{
    command::ScheduledMessage,
    message::{
        Attachment, Body, Content, File, Message, MessageOptions, Preview, Priority, RemovalReason,
        SystemMessage,
    },
    query::SearchResults,
    thread::ThreadSummary,
};

/// A message, of which only the tombstone is shown once it is gone.
#[must_use]
pub fn message(message: &Message) -> pb::Message {
    match &message.body {
        // An old row of a removed message may hold more than its tombstone.
        Body::Gone { how, by, at } => fields(&message.tombstone(*how, by.clone(), *at)),
        Body::Content(_) => fields(message),
    }
}

fn fields(message: &Message) -> pb::Message {
    let (content, gone) = match &message.body {
        Body::Content(content) => (Some(self::content(content)), None),
        Body::Gone { how, by, at } => {
            let how = match how {
                RemovalReason::Recalled => pb::GoneHow::Recalled,
                RemovalReason::Deleted => pb::GoneHow::Deleted,
                RemovalReason::Expired => pb::GoneHow::Expired,
            };
            (None, Some(pb::Gone { how: how.into(), by: or_empty(by.as_ref()), at: at.0 }))
        }
    };
    pb::Message {
        seq: message.seq.0,
        at: message.at.0,
        sender: or_empty(message.sender.as_ref()),
        // The server's own messages have no key.
        cmid: message.sender.as_ref().map(|_| message.key.0.to_vec().into()).unwrap_or_default(),
        content,
        gone,
        options: options(&message.options),
        revision: message.revision,
        edits: message.edits.into(),
        edited_at: message.edited_at.map_or(0, |at| at.0),
        reactions: message.reactions.clone(),
        pinned: message.pinned,
        own_reactions: message.own_reactions.clone(),
        thread: message.thread.as_ref().map(thread_summary),
    }
}

/// `None` where everything is as usual: most messages are plain.
fn options(options: &MessageOptions) -> Option<pb::Options> {
    (*options != MessageOptions::default()).then(|| pb::Options {
        reply_to: options.reply_to.map(|seq| seq.0),
        thread: options.thread.map(|root| root.0),
        mentions: names(&options.mentions.users),
        mention_all: options.mentions.all,
        no_unread: options.no_unread,
        no_push: options.no_push,
        wants_receipt: options.wants_receipt,
        ttl_ms: options.ttl.map(millis),
        priority: priority(options.priority).into(),
        data: options.data.clone(),
    })
}

const fn priority(priority: Priority) -> pb::Priority {
    match priority {
        Priority::Normal => pb::Priority::Normal,
        Priority::Low => pb::Priority::Low,
        Priority::High => pb::Priority::High,
    }
}

/// A content. Uploaded files get their addresses, which the server turns into links.
#[must_use]
pub fn content(content: &Content) -> pb::Content {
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
        SystemMessage::Created { by } => pb::Tip { by: or_empty(by.as_ref()), ..kind("created") },
        SystemMessage::Joined { users, count, by } => pb::Tip {
            users: names(users),
            count: *count,
            by: or_empty(by.as_ref()),
            ..kind("joined")
        },
        SystemMessage::Left { user } => pb::Tip { users: one(user), count: 1, ..kind("left") },
        SystemMessage::Removed { users, count, by } => pb::Tip {
            users: names(users),
            count: *count,
            by: or_empty(by.as_ref()),
            ..kind("removed")
        },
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
            pb::Tip { value: new.clone(), by: or_empty(by.as_ref()), ..kind("renamed") }
        }
        SystemMessage::NoticeChanged { by } => {
            pb::Tip { by: or_empty(by.as_ref()), ..kind("notice_changed") }
        }
        SystemMessage::MutedAll { on, by } => {
            pb::Tip { on: *on, by: or_empty(by.as_ref()), ..kind("muted_all") }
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

pub(crate) fn thread_summary(summary: &ThreadSummary) -> pb::ThreadSummary {
    pb::ThreadSummary {
        replies: summary.replies,
        last_seq: summary.last_seq.0,
        last_at: summary.last_at.0,
        last_sender: summary.last_sender.to_string(),
    }
}

pub(crate) fn scheduled(scheduled: &ScheduledMessage) -> pb::ScheduledMessage {
    let send = &scheduled.send;
    let failure = scheduled.failure.as_ref().map(|reject| pb::ScheduleFailure {
        code: reject.code().number().into(),
        name: reject.code().name().to_owned(),
        message: reject.to_string(),
    });
    pb::ScheduledMessage {
        conversation: send.conversation.to_string(),
        cmid: send.key.0.to_vec().into(),
        at: scheduled.at.0,
        content: Some(content(&send.content)),
        options: options(&send.options),
        failure,
    }
}

/// A page of a search's results.
#[must_use]
pub fn found(found: &SearchResults) -> pb::Found {
    let one = |(conversation, message): &(ConversationId, Message)| pb::MessagePush {
        conversation: conversation.to_string(),
        message: Some(self::message(message)),
        sender_read: None,
    };
    pb::Found {
        messages: found.messages.iter().map(one).collect(),
        next: or_empty(found.next.as_ref()),
    }
}

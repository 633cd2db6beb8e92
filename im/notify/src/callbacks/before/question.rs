//! The body of a before-callback. Pure.

use std::collections::BTreeMap;

use im_core::wire::pb;
use im_server::review::{Caption, LiveMessage, ReviewSubject, SignUp, Upload};
use proto::im::{ConversationId, Profile, Sequence};
use serde_json::{Map, Value, json};
use state_chat::model::{
    Actor, ChatAction, ChatCommand, MessageOptions,
    command::{AccountAction, GroupAction, MessageAction, ProfileChange, RelationAction},
};

use crate::callbacks::{client::fields_of, wire::Wire};

/// Its fields, but for `id`, `event` and `createdAt`.
pub(super) fn fields(
    subject: &ReviewSubject<'_>,
    context: &str,
    wire: &Wire,
) -> Map<String, Value> {
    let mut fields = match subject {
        ReviewSubject::Command(command) => of_command(command, wire),
        ReviewSubject::SignUp(sign_up) => fields_of(of_sign_up(sign_up)),
        ReviewSubject::Upload(upload) => fields_of(of_upload(upload)),
        ReviewSubject::Caption(caption) => fields_of(of_caption(caption)),
        ReviewSubject::LiveMessage(live) => fields_of(of_live_message(live)),
    };
    fields.extend(fields_of(json!({ "context": filled(context) })));
    fields
}

fn of_command(command: &ChatCommand, wire: &Wire) -> Map<String, Value> {
    let mut fields = fields_of(match &command.actor {
        Actor::User { user, .. } => json!({ "user": user }),
        Actor::Backend { user } => json!({ "user": user, "byBackend": true }),
    });
    fields.extend(fields_of(match &command.action {
        ChatAction::Send(send) | ChatAction::Schedule { send, .. } => {
            let scheduled_at = match &command.action {
                ChatAction::Schedule { at, .. } => Some(at.0.to_string()),
                _ => None,
            };
            let pb::Message { content, options, .. } = wire.draft(&send.content, &send.options);
            let cmid = json!(pb::Message { cmid: send.key.0.to_vec().into(), ..pb::Message::default() });
            json!({
                "action": "send",
                "conversation": send.conversation.to_string(),
                "cmid": cmid.get("cmid"),
                "content": content,
                "options": options.unwrap_or_default(),
                "scheduledAt": scheduled_at,
            })
        }
        ChatAction::Message { conversation, seq, action } => {
            of_edit(conversation, *seq, action, wire)
        }
        ChatAction::Group { group, action } => {
            let mut fields = fields_of(of_group(action));
            fields.insert("group".to_owned(), json!(group));
            Value::Object(fields)
        }
        ChatAction::Relation { peer, action } => match action {
            RelationAction::Request { message, source, .. } => {
                json!({ "action": "request", "peer": peer, "text": message, "source": filled(source) })
            }
            RelationAction::Accept { .. } => json!({ "action": "accept", "peer": peer }),
            _ => json!({ "action": "refuse", "peer": peer }),
        },
        ChatAction::Account {
            user,
            action:
                AccountAction::UpdateProfile(change)
                | AccountAction::UpdateProfileKeeping { change, .. },
        } => {
            let ProfileChange { name, avatar, about, custom, .. } = &**change;
            let custom = custom.iter().map(|(key, field)| (key, field.as_ref().map(|field| &field.value)));
            json!({
                "action": "update", "user": user,
                "name": name, "avatar": avatar, "about": about, "custom": BTreeMap::from_iter(custom),
            })
        }
        _ => Value::Null,
    }));
    fields
}

fn of_edit(
    conversation: &ConversationId,
    seq: Sequence,
    action: &MessageAction,
    wire: &Wire,
) -> Value {
    let (content, options) = match action {
        MessageAction::Edit { content } => (content, None),
        MessageAction::EditWithOptions { content, options } => {
            (content, Some(im_core::requests::write_options_change(options)))
        }
        _ => return json!({}),
    };
    json!({
        "action": "edit",
        "conversation": conversation.to_string(),
        "seq": seq.0.to_string(),
        "content": wire.draft(content, &MessageOptions::default()).content,
        "options": options,
    })
}

fn of_group(action: &GroupAction) -> Value {
    match action {
        GroupAction::Create(new) | GroupAction::CreateWithExtraRules { new, .. } => json!({
            "action": "create", "users": new.members,
            "name": new.info.name, "avatar": new.info.avatar, "about": new.info.about,
            "custom": new.info.custom,
        }),
        GroupAction::CreateChannel(new) => json!({
            "action": "create", "community": new.community, "users": new.members,
            "name": new.info.name, "avatar": new.info.avatar, "about": new.info.about,
            "custom": new.info.custom,
        }),
        GroupAction::Update(change) => json!({
            "action": "update", "notice": change.notice,
            "name": change.name, "avatar": change.avatar, "about": change.about,
            "custom": change.custom,
        }),
        GroupAction::Invite { users } => json!({ "action": "invite", "users": users }),
        GroupAction::Join { message } => json!({ "action": "join", "text": message }),
        GroupAction::JoinByLink { .. } => json!({ "action": "join", "text": "" }),
        GroupAction::UpdateMember { user, card, custom } => {
            json!({ "action": "update_member", "member": user, "name": card, "custom": custom })
        }
        _ => Value::Null,
    }
}

fn of_sign_up(SignUp { user, profile, phone, by_backend }: &SignUp) -> Value {
    let Profile { name, avatar, about, custom, .. } = profile;
    let custom = custom.iter().map(|(key, field)| (key, &field.value));
    json!({
        "action": "create", "user": user, "byBackend": by_backend.then_some(true), "phone": phone,
        "name": name, "avatar": avatar, "about": about, "custom": BTreeMap::from_iter(custom),
    })
}

fn of_upload(Upload { id, user, by_backend, name, mime, bytes, sha256, url }: &Upload) -> Value {
    json!({
        "action": "upload", "user": user, "byBackend": by_backend.then_some(true), "file": id,
        "name": name, "mime": mime, "bytes": bytes, "sha256": filled(sha256), "url": filled(url),
    })
}

/// LiveKit's receivers require that `room` is an object.
fn of_caption(Caption { room, speaker, segment, language, text }: &Caption) -> Value {
    json!({
        "action": "caption", "room": { "name": room }, "user": speaker,
        "segment": segment, "language": filled(language), "text": text,
    })
}

fn of_live_message(LiveMessage { room, message }: &LiveMessage) -> Value {
    json!({
        "action": "send", "room": { "name": room.as_str() }, "user": message.sender,
        "guest": message.guest.then_some(true), "content": message.content,
    })
}

fn filled(text: &str) -> Option<&str> {
    Some(text).filter(|text| !text.is_empty())
}

//! Applies a back end's changes to a request. Pure.
//!
//! Lengths are left to the state machine. A rewritten text that is too long refuses the request:
//! as a failure it could let the original pass.

use std::{collections::BTreeSet, mem::discriminant};

use cluster_http::Error;
use im_core::{requests, wire::pb};
use im_server::review::ReviewSubject;
use platform_http::protojson::normalise;
use proto::im::UserId;
use serde_json::json;
use state_chat::model::{
    ChatAction, Content,
    command::{AccountAction, GroupAction, MessageAction, RelationAction, Send},
};

use super::answer::Changes;
use crate::callbacks::{
    client::{Failure, fields_of},
    wire::Wire,
};

/// Returns whether anything changed. After a failure nothing did.
pub(super) fn apply(
    subject: &mut ReviewSubject<'_>,
    changes: Changes,
    wire: &Wire,
) -> Result<bool, Failure> {
    if changes.any().is_none() {
        return Ok(false);
    }
    match subject {
        ReviewSubject::Command(command) => {
            whole(&mut command.action, changes, |action, changes| {
                chat_action(action, changes, wire)
            })
        }
        ReviewSubject::SignUp(sign_up) => {
            whole(&mut sign_up.profile, changes, |profile, changes| {
                replace(&mut profile.name, &mut changes.name);
                replace(&mut profile.avatar, &mut changes.avatar);
                replace(&mut profile.about, &mut changes.about);
                Ok(())
            })
        }
        ReviewSubject::Upload(upload) => whole(&mut upload.name, changes, |name, changes| {
            replace(name, &mut changes.name);
            Ok(())
        }),
        ReviewSubject::Caption(caption) => whole(&mut caption.text, changes, |text, changes| {
            replace(text, &mut changes.text);
            Ok(())
        }),
        ReviewSubject::LiveMessage(live) => whole(&mut live.message.content, changes, live_content),
    }
}

/// Makes all changes, or none. `rewrite` takes those that it knows.
fn whole<T: Clone + PartialEq>(
    target: &mut T,
    mut changes: Changes,
    rewrite: impl FnOnce(&mut T, &mut Changes) -> Result<(), Error>,
) -> Result<bool, Failure> {
    let mut new = target.clone();
    rewrite(&mut new, &mut changes).map_err(|error| match error {
        Error::Field(cause) => Failure(format!("the answer is invalid: {cause}")),
        other => Failure(format!("the answer is invalid: {other}")),
    })?;
    match changes.any() {
        Some(field) => Err(Failure(format!("the answer has {field}, which this request has not"))),
        None => Ok(std::mem::replace(target, new) != *target),
    }
}

fn chat_action(action: &mut ChatAction, changes: &mut Changes, wire: &Wire) -> Result<(), Error> {
    match action {
        ChatAction::Send(send) | ChatAction::Schedule { send, .. } => {
            content(&mut send.content, changes)?;
            options(send, changes, wire)?;
        }
        ChatAction::Message { action: MessageAction::Edit { content: new }, .. } => {
            content(new, changes)?;
        }
        ChatAction::Message {
            action: MessageAction::EditWithOptions { content: new, options },
            ..
        } => {
            content(new, changes)?;
            if let Some(given) = changes.options.take() {
                let mut fields = fields_of(json!(requests::write_options_change(options)));
                fields.extend(given);
                let fields = normalise::typed(fields).map_err(Error::Field)?;
                **options = requests::read_options_change(fields)?;
            }
        }
        ChatAction::Group { action, .. } => group(action, changes),
        ChatAction::Relation { action: RelationAction::Request { message, .. }, .. } => {
            replace(message, &mut changes.text);
        }
        ChatAction::Account {
            action:
                AccountAction::UpdateProfile(change)
                | AccountAction::UpdateProfileKeeping { change, .. },
            ..
        } => {
            replace(&mut change.name, &mut changes.name);
            replace(&mut change.avatar, &mut changes.avatar);
            replace(&mut change.about, &mut changes.about);
        }
        _ => {}
    }
    Ok(())
}

fn group(action: &mut GroupAction, changes: &mut Changes) {
    match action {
        GroupAction::Create(new) | GroupAction::CreateWithExtraRules { new, .. } => {
            replace(&mut new.info.name, &mut changes.name);
            replace(&mut new.info.avatar, &mut changes.avatar);
            replace(&mut new.info.about, &mut changes.about);
            keep_only(&mut new.members, changes);
        }
        GroupAction::CreateChannel(new) => {
            replace(&mut new.info.name, &mut changes.name);
            replace(&mut new.info.avatar, &mut changes.avatar);
            replace(&mut new.info.about, &mut changes.about);
            keep_only(&mut new.members, changes);
        }
        GroupAction::Update(change) => {
            replace(&mut change.name, &mut changes.name);
            replace(&mut change.avatar, &mut changes.avatar);
            replace(&mut change.about, &mut changes.about);
            replace(&mut change.notice, &mut changes.notice);
        }
        GroupAction::Invite { users } => keep_only(users, changes),
        GroupAction::Join { message } => replace(message, &mut changes.text),
        // Nobody reads the text of a join that needs no approval.
        GroupAction::JoinByLink { .. } => changes.text = None,
        GroupAction::UpdateMember { card, .. } => replace(card, &mut changes.name),
        _ => {}
    }
}

fn content(content: &mut Content, changes: &mut Changes) -> Result<(), Error> {
    let Some(new) = changes.content.take() else { return Ok(()) };
    let new = requests::read_content(Some(new))?.replacing(content);
    if discriminant(&new) != discriminant(content) {
        return Err(another_kind());
    }
    *content = new;
    Ok(())
}

fn live_content(content: &mut Option<pb::Content>, changes: &mut Changes) -> Result<(), Error> {
    let Some(new) = changes.content.take() else { return Ok(()) };
    let new = Some(requests::live_content(Some(new))?);
    let kind = |content: &Option<pb::Content>| content.as_ref()?.kind.as_ref().map(discriminant);
    if kind(&new) != kind(content) {
        return Err(another_kind());
    }
    *content = new;
    Ok(())
}

fn another_kind() -> Error {
    Error::field("content", "it is of another kind than the message")
}

fn options(send: &mut Send, changes: &mut Changes, wire: &Wire) -> Result<(), Error> {
    let Some(given) = changes.options.take() else { return Ok(()) };
    let mut options = fields_of(json!(wire.draft(&send.content, &send.options).options));
    options.extend(given);
    send.options = requests::read_options(Some(normalise::typed(options).map_err(Error::Field)?))?;
    Ok(())
}

fn keep_only(users: &mut BTreeSet<UserId>, changes: &mut Changes) {
    if let Some(kept) = changes.users.take().map(BTreeSet::from_iter) {
        users.retain(|user| kept.contains(user.as_str()));
    }
}

/// Takes a text, if it is given, for a field that is a text or an optional one.
fn replace<T: From<String>>(field: &mut T, given: &mut Option<String>) {
    if let Some(text) = given.take() {
        *field = text.into();
    }
}

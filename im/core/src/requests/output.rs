//! Replies to commands, and errors, in the wire schema. Queries produce their responses themselves.

use cluster_http::Error;
use proto::{
    error::{ErrorCode, Retry},
    im::{id::UserId, reject::Reject},
};
use state_chat::model::{
    event::{ChatReply, RequestOutcome},
    query::Answer,
};

use crate::wire::pb::{self, server_frame::Body};

/// The answer to a change. `about`: what the request said it is about.
#[must_use]
pub fn reply(reply: ChatReply, subject: &str) -> Body {
    match reply {
        ChatReply::Sent { seq, at, duplicate } => Body::Sent(pb::Sent {
            conversation: subject.to_owned(),
            seq: seq.0,
            at: at.0,
            duplicate,
        }),
        ChatReply::Request(outcome) => {
            Body::Requested(pb::Requested { accepted: outcome == RequestOutcome::Accepted })
        }
        ChatReply::FriendGroup(number) => {
            Body::FriendGroup(pb::FriendGroup { number: number.into(), name: subject.to_owned() })
        }
        ChatReply::Members { done, failed } => {
            let failed = failed.iter().map(|(user, reject)| member_failed(user, reject)).collect();
            Body::MembersDone(pb::MembersDone { done, failed })
        }
        ChatReply::Attribute { version } => {
            Body::Attribute(pb::Attribute { value: subject.to_owned(), version })
        }
        ChatReply::Counter { value } => Body::Counter(pb::Counter { value }),
        ChatReply::Revised { revision } => Body::Revised(pb::Revised { revision }),
        // Account and housekeeping replies are rendered by their own endpoints.
        ChatReply::Done
        | ChatReply::Reused
        | ChatReply::Imported(_)
        | ChatReply::LoggedIn { .. }
        | ChatReply::Refreshed { .. }
        | ChatReply::Live(_)
        | ChatReply::Expired { .. } => Body::Done(pb::Done {}),
    }
}

/// Why a change of one member was refused, in its wire form.
pub fn member_failed(user: &UserId, reject: &Reject) -> pb::MemberFailed {
    let code = reject.code();
    pb::MemberFailed {
        user: user.to_string(),
        code: code.number().into(),
        name: code.name().to_owned(),
        message: reject.to_string(),
    }
}

/// An error in wire form.
#[must_use]
pub fn error(error: &Error) -> pb::Error {
    let code = error.code();
    let (retry_after_ms, retry_node) = match error.retry() {
        Retry::Never => (None, None),
        Retry::After(after) => (Some(u32::try_from(after.as_millis()).unwrap_or(u32::MAX)), None),
        Retry::Elsewhere(node) => (Some(0), Some(node.0.into())),
    };

    // Clients resend by themselves after `retry_after_ms`, and their users would not learn why
    // the message hangs.
    let is_users_wait = code == ErrorCode::SlowMode;
    pb::Error {
        code: code.number().into(),
        name: code.name().to_owned(),
        message: error.to_string(),
        remedy: code.action().to_owned(),
        retry_after_ms: retry_after_ms.filter(|_| !is_users_wait),
        wait_ms: retry_after_ms.filter(|_| is_users_wait),
        retry_node,
        unknown: matches!(error, Error::OutcomeUnknown | Error::LiveUnavailable { unknown: true }),
    }
}

/// The result of the query after a command, merged with the command's reply: the users who could
/// not be added to a new group.
#[must_use]
pub fn completed(answer: Answer, reply: &ChatReply) -> Option<Body> {
    let mut response = answer.into_response()?;
    if let (Body::Group(group), ChatReply::Members { failed, .. }) = (&mut response, reply) {
        group.failed = failed.iter().map(|(user, why)| member_failed(user, why)).collect();
    }
    Some(response)
}

/// A code on its own, for closing frames.
#[must_use]
pub fn code(code: ErrorCode) -> pb::Error {
    pb::Error {
        code: code.number().into(),
        name: code.name().to_owned(),
        message: code.text().to_owned(),
        remedy: code.action().to_owned(),
        ..pb::Error::default()
    }
}

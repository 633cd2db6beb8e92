//! Translation of client requests into commands and queries, and of replies into the wire schema.
//!
//! Pure and shared by the WebSocket and the REST API. Random values and hashes are arguments.

mod accounts;
mod binary;
mod content;
mod error;
mod group;
mod guard;
mod names;
pub mod output;
pub mod parse;
mod scheduled;
mod text;
mod threads;
pub mod time;

pub use accounts::{profile, read_platform, read_rules};
pub use binary::read as read_binary;
use cluster_http::Error;
pub use content::{read as read_content, read_options, read_options_change, write_options_change};
pub use error::RequestError;
pub use group::{read_first_rules as read_group_rules, read_kind, read_role};
pub use guard::FrameGuard;
pub use names::{conversation, device, group_id, unchecked_id, user};
pub use parse::read;
use proto::{
    error::{ErrorCode, NodeError},
    id::ApplicationName,
    im::id::{ClientKey, UserId},
};
use state_chat::model::{command::ChatAction, query::QueryKind};
pub use text::{key, session};

/// A parsed request: a command, a query, or a command followed by a query.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ChatRequest {
    /// The command.
    pub action: Option<ChatAction>,
    /// The query; its result is returned instead of the command's reply.
    pub ask: Option<QueryKind>,
    /// What the command's reply is about, which the reply does not say: a conversation or a name.
    pub subject: String,
}

/// The user on whose behalf a request is parsed.
#[derive(Clone, Copy, Debug)]
pub struct RequestActor<'a> {
    pub user: &'a UserId,
    /// A fresh key, for requests that bring none.
    pub key: ClientKey,
    /// The application whose prefix generated ids get.
    pub application: Option<&'a ApplicationName>,
}

impl ChatRequest {
    pub(crate) fn change(action: ChatAction) -> Self {
        Self { action: Some(action), ..Self::default() }
    }

    pub(crate) fn query(ask: QueryKind) -> Self {
        Self { ask: Some(ask), ..Self::default() }
    }

    pub(crate) fn with_subject(self, subject: impl Into<String>) -> Self {
        Self { subject: subject.into(), ..self }
    }

    pub(crate) fn then(self, ask: QueryKind) -> Self {
        Self { ask: Some(ask), ..self }
    }
}

/// An enum variant by number. Unknown numbers are rejected: the default would do something other
/// than what was requested.
pub(crate) fn known<E: TryFrom<i32>>(field: &str, number: i32) -> Result<E, Error> {
    E::try_from(number).map_err(|_| Error::field(field, format!("{number} is not known here")))
}

/// As [`known`], for a field that may be absent.
pub(crate) fn known_if_given<E: TryFrom<i32>>(
    field: &str,
    number: Option<i32>,
) -> Result<Option<E>, Error> {
    number.map(|number| known(field, number)).transpose()
}

/// What reading a request gives.
pub type ParseResult = Result<ChatRequest, Error>;

/// The content of a live message, checked as that of any other.
///
/// # Errors
/// It is invalid, or has attachments.
pub fn live_content(
    content: Option<crate::wire::pb::Content>,
) -> Result<crate::wire::pb::Content, Error> {
    if !content::read(content.clone())?.attachments().is_empty() {
        let cause = "attachments: a live chat takes none; send each file as a message";
        return Err(NodeError::new(ErrorCode::ContentInvalid, cause).into());
    }

    // Its links stay links, so one to a file expires even while the message is pinned.
    Ok(content.unwrap_or_default())
}

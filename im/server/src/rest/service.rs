//! The routes that have no frame on the socket: people, calls, links of groups and reports.

use platform_http::{
    Error,
    rest::{Endpoints, Operation},
};
use proto::{
    error::{ErrorCode, NodeError},
    im::UserId,
    level::Level,
    store::View,
};

use super::{ChatCaller, calls, envelopes, erasures, gifts, group_links, people, reports};
use crate::Chat;

/// Those routes, with their descriptions.
#[must_use]
pub fn endpoints(chat: Chat) -> Endpoints<()> {
    let others = [
        calls::endpoints(),
        envelopes::endpoints(),
        gifts::endpoints(),
        erasures::endpoints(),
        group_links::endpoints(),
        reports::endpoints(),
    ];
    others.into_iter().fold(people::endpoints(), Endpoints::merge).with_state(chat)
}

/// An operation of a user, whom a back end names by `as`.
pub(super) const fn for_user(
    route: (&'static str, &'static str),
    request: Option<&'static str>,
    answer: &'static str,
    summary: &'static str,
) -> Operation {
    Operation { query: &["as"], ..Operation::new(route, request, answer, summary) }
}

/// An operation that takes an `Idempotency-Key`.
pub(super) const fn keyed(operation: &Operation) -> Operation {
    Operation { keyed: true, ..*operation }
}

pub(super) fn acting_user(caller: &ChatCaller) -> Result<UserId, Error> {
    let missing = Error::Malformed("a back end must name the acting user with the parameter as");
    caller.user.clone().ok_or(missing)
}

/// Reads what any node has acknowledged, in a cluster whose level has these capabilities.
pub(super) async fn read<T: Send + 'static>(
    chat: &Chat,
    look: impl FnOnce(&dyn View) -> T + Send + 'static,
) -> Result<T, Error> {
    let log = &chat.shared.log;
    log.linearizable().await?;
    if log.level() < Level::STORE {
        let message = format!("this needs level {}: {}", Level::STORE, log.level_obstacle());
        return Err(NodeError::new(ErrorCode::FeatureNotYet, message).into());
    }
    Ok(log.read(look).await?)
}

//! Requests in protobuf. A client that does not set `hasPresence` writes them from a schema without
//! presence, in which a field that is zero is left out.

use cluster_http::Error;
use state_chat::model::command::{AccountAction, ChatAction, GroupAction};

use super::{ChatRequest, RequestActor, parse};
use crate::wire::pb::{self, client_frame::Body};

/// As [`parse::read`], for a request that came in a binary frame.
///
/// # Errors
/// As [`parse::read`].
pub fn read(mut body: Body, actor: &RequestActor<'_>) -> Result<Option<ChatRequest>, Error> {
    let omits_zeros = omits_zeros(&body);
    match &mut body {
        // The kind's default could show the history against the creator's will.
        Body::GroupCreate(pb::GroupCreate { rules: Some(rules), .. }) if omits_zeros => {
            rules.open_history.get_or_insert(false);
        }
        // That is how those clients remove a field.
        Body::ProfileSet(set) => {
            for field in set.custom.values_mut() {
                field.value.get_or_insert_default();
            }
        }
        _ => {}
    }

    let mut request = parse::read(body, actor)?;
    match request.as_mut().and_then(|request| request.action.as_mut()) {
        Some(ChatAction::Group { action: GroupAction::ChangeRules(change), .. }) => {
            change.omits_zeros = omits_zeros;
        }
        Some(ChatAction::Account { action: AccountAction::ChangeRules(change), .. }) => {
            change.omits_zeros = omits_zeros;
        }
        _ => {}
    }
    Ok(request)
}

/// Whether rules may come from such a client: nothing in the request shows that it is newer.
fn omits_zeros(body: &Body) -> bool {
    let is_newer = |rules: &pb::GroupRules| {
        [rules.join, rules.invite].contains(&Some(0))
            || rules.members_max == Some(0)
            || rules.open_history == Some(false)
            || rules.members_edit.is_some()
            || rules.discoverable.is_some()
            || rules.slow_mode_ms.is_some()
    };
    match body {
        Body::GroupCreate(create) => {
            !create.has_presence && !create.rules.as_ref().is_some_and(is_newer)
        }
        Body::GroupRulesSet(set) => {
            !set.has_presence && !set.clear_retention && !set.rules.as_ref().is_some_and(is_newer)
        }
        Body::ContactRulesSet(set) => {
            let rules = set.rules.unwrap_or_default();
            !set.has_presence
                && ![rules.friends, rules.messages, rules.invitations].contains(&Some(0))
        }
        _ => false,
    }
}

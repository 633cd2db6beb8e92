//! When an account's password may be set, and the replacement of imported hashes.

use std::{net::IpAddr, time::Duration};

use cluster_http::Error;
use im_core::token::User;
use platform_http::password::PasswordHash;
use proto::{
    error::{ErrorCode, NodeError},
    im::{account::Credential, id::UserId},
    time::LogTime,
};
use state_chat::{
    model::{
        Answer, ChatCommand, Query, Response,
        command::{AccountAction, ChatAction},
        query::QueryKind,
    },
    oidc_bindings,
    sms::phones,
};

use super::sessions::{PasswordUse, check_password};
use crate::Chat;

/// How long a login stands in for the old password of an account that has none. A token that is
/// stolen later does not get the account for good.
const FIRST_PASSWORD_WITHIN: Duration = Duration::from_mins(10);

/// Checks that a user may set its own password: by the old one, or by a recent login if it has only
/// a phone number.
pub(super) async fn authorize_change(
    chat: &Chat,
    network: IpAddr,
    caller: &User,
    old_password: String,
) -> Result<(), Error> {
    let user = &caller.user;
    if !old_password.is_empty() || credential(chat, user).await? != Credential::External {
        return check_password(chat, network, PasswordUse::Change, user, &old_password)
            .await
            .map(drop);
    }

    let owner = user.clone();
    chat.shared.log.read(move |rows| oidc_bindings::check_unbound(rows, &owner)).await??;

    // With a password, a user of a back end's tokens could log in without that back end.
    let owner = user.clone();
    let phone = chat.shared.log.read(move |rows| phones::of_user(rows, &owner)).await?;
    let problem = if phone.is_none() {
        "the account has no password or phone number, so only a back end can set a password"
    } else if !has_recent_login(chat, caller).await? {
        "the account has no password yet: log in by code again, and set it within 10 minutes"
    } else {
        return Ok(());
    };
    Err(NodeError::new(ErrorCode::PasswordWrong, problem).into())
}

async fn has_recent_login(chat: &Chat, caller: &User) -> Result<bool, Error> {
    let query = Query { viewer: None, kind: QueryKind::Devices(caller.user.clone()) };
    let Answer::Response(Response::Devices(listed)) = *chat.query(query).await? else {
        return Err(Error::Internal);
    };
    let session = caller.login.map(|session| session.to_string());
    let login = listed.devices.iter().find(|device| Some(&device.session) == session.as_ref());
    let now = chat.shared.log.log_time();
    Ok(login.is_some_and(|login| now < LogTime(login.since) + FIRST_PASSWORD_WITHIN))
}

/// Replaces an imported hash by our own, once `password` has matched it.
pub(super) async fn replace_imported(
    chat: &Chat,
    user: &UserId,
    hash: &str,
    password: &str,
) -> Result<(), Error> {
    let is_due = |hash: PasswordHash| hash.is_imported() && hash.covers(password);
    if !PasswordHash::parse(hash).is_ok_and(is_due) {
        return Ok(());
    }
    let own = Credential::Password(chat.hasher.rehash(password, chat.mint.bytes()).await?);

    // Hashing takes long, and a password that was set meanwhile must stay.
    if credential(chat, user).await? != Credential::Password(hash.to_owned()) {
        return Ok(());
    }
    let action = AccountAction::SetCredential { credential: own, keep_only: None };
    let action = ChatAction::Account { user: user.clone(), action };
    chat.change(ChatCommand { actor: Chat::by_backend(None), action }).await.map(drop)
}

/// The cluster's present credential. On a node that lags, an older one would let a new password be
/// overwritten.
pub(crate) async fn credential(chat: &Chat, user: &UserId) -> Result<Credential, Error> {
    chat.shared.log.linearizable().await?;
    let query = Query { viewer: None, kind: QueryKind::Credential(user.clone()) };
    match *chat.query(query).await? {
        Answer::Credential(credential, ..) => Ok(credential),
        _ => Err(Error::Internal),
    }
}

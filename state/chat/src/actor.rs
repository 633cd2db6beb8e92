//! Actor verification: the caller of a command and the validity of its token.

use proto::{
    im::{Account, AccountState, Reject, UserId, id::SessionId},
    level::Rule,
};

use crate::{
    model::{
        Actor, ChatAction, ChatCommand,
        command::{GroupAction, RelationAction},
    },
    tx::Tx,
};

/// The verified caller of a command.
#[derive(Clone, Debug)]
pub(crate) struct VerifiedActor {
    user: Option<UserId>,
    /// It is the application's back end: what users may not do is allowed.
    pub(crate) backend: bool,
    /// It may send to a group without being a member, as the bots of a back end do.
    pub(crate) may_send_from_outside: bool,
}

impl VerifiedActor {
    /// Verifies the actor of a command.
    pub(crate) fn new(tx: &Tx<'_>, command: &ChatCommand) -> Result<Self, Reject> {
        match &command.actor {
            Actor::User { user, session, epoch } => {
                check_access(&active(tx, user)?, *session, *epoch)?;
                Ok(Self { user: Some(user.clone()), backend: false, may_send_from_outside: false })
            }
            Actor::Backend { user: None } => Ok(Self::backend()),
            Actor::Backend { user: Some(user) }
                if !tx.level.has(Rule::ActingAsUser)
                    || is_administration(command.action.unguarded()) =>
            {
                Self::backend_for(tx, user)
            }
            Actor::Backend { user: Some(user) } => Self::without_token(tx, user, true),
        }
    }

    /// Housekeeping.
    pub(crate) const fn backend() -> Self {
        Self { user: None, backend: true, may_send_from_outside: true }
    }

    /// The back end with all its rights, in the name of an account that exists.
    pub(crate) fn backend_for(tx: &Tx<'_>, user: &UserId) -> Result<Self, Reject> {
        existing(tx, user)?;
        Ok(Self { user: Some(user.clone()), ..Self::backend() })
    }

    /// A user for whom a back end acts, or whose scheduled message is due. The account must be
    /// active, but needs no login.
    pub(crate) fn without_token(
        tx: &Tx<'_>,
        user: &UserId,
        by_backend: bool,
    ) -> Result<Self, Reject> {
        active(tx, user)?;
        Ok(Self {
            user: Some(user.clone()),
            backend: by_backend && !tx.level.has(Rule::ActingAsUser),
            may_send_from_outside: by_backend,
        })
    }

    /// The user who acts.
    pub(crate) fn user(&self) -> Result<&UserId, Reject> {
        self.user.as_ref().ok_or(Reject::ActorMissing)
    }

    /// The user who acts, if one does.
    pub(crate) const fn by(&self) -> Option<&UserId> {
        self.user.as_ref()
    }

    /// Refuses users.
    pub(crate) const fn backend_only(&self) -> Result<(), Reject> {
        if self.backend { Ok(()) } else { Err(Reject::NotPermitted) }
    }

    /// Refuses all users but this one.
    pub(crate) fn only(&self, user: &UserId) -> Result<(), Reject> {
        if self.backend || self.user.as_ref() == Some(user) {
            Ok(())
        } else {
            Err(Reject::NotPermitted)
        }
    }
}

/// Whether a back end keeps its own rights for an action, although it names a user.
const fn is_administration(action: &ChatAction) -> bool {
    matches!(
        action,
        ChatAction::Account { .. }
            | ChatAction::Relation { action: RelationAction::Befriend { .. }, .. }
            | ChatAction::Group {
                action: GroupAction::JoinByLink { .. } | GroupAction::Import { .. },
                ..
            }
            | ChatAction::ImportAccounts { .. }
            | ChatAction::ImportFriends { .. }
            | ChatAction::ImportGroups { .. }
            | ChatAction::ImportChannels { .. }
            | ChatAction::ImportMessages { .. }
            | ChatAction::ImportHistory { .. }
            | ChatAction::Configure(_)
            | ChatAction::Expire { .. }
            | ChatAction::Live { .. }
    )
}

/// Whether a token of this login and epoch is good for the account.
pub(crate) fn check_access(
    account: &Account,
    session: Option<SessionId>,
    epoch: Option<u32>,
) -> Result<(), Reject> {
    let lives = session.is_none_or(|session| account.sessions.contains(&session));
    let holds = epoch.is_none_or(|epoch| epoch == account.epoch);
    if lives && holds { Ok(()) } else { Err(Reject::SessionEnded) }
}

/// The account, if it may be used.
pub(crate) fn active(tx: &Tx<'_>, user: &UserId) -> Result<Account, Reject> {
    let account = existing(tx, user)?;
    match account.state {
        AccountState::Active => Ok(account),
        AccountState::Disabled | AccountState::Deleted => {
            Err(Reject::AccountDisabled { user: user.clone() })
        }
    }
}

/// The account, if it was not deleted.
pub(crate) fn existing(tx: &Tx<'_>, user: &UserId) -> Result<Account, Reject> {
    match tx.account(user) {
        Some(account) if account.state != AccountState::Deleted => Ok(account),
        Some(_) | None => Err(Reject::AccountNotFound { user: user.clone() }),
    }
}

//! Accounts that a roster has listed (`Rule::RosterImport`). They are the school's: a pupil can
//! neither take a teacher's name nor delete the account.

use proto::{
    im::{Reject, UserId},
    store::{Batch, View},
};

use crate::{
    key,
    model::command::AccountAction,
    tx::{self, Tx},
};

/// Stands for a name, however it is spelled.
pub type NameDigest = [u8; 16];

/// Notes that a roster lists an account under this name.
pub fn mark_listed(batch: &mut Batch, user: &UserId, name: &NameDigest) {
    batch.put(key::listed_name(user).into_bytes(), tx::encode(name));
}

/// The name under which a roster has listed an account.
#[must_use]
pub fn listed_name(rows: &dyn View, user: &UserId) -> Option<NameDigest> {
    tx::read(rows, &key::listed_name(user))
}

/// Refuses what the user of a listed account must leave to a back end.
pub(crate) fn check_own_action(
    tx: &Tx<'_>,
    user: &UserId,
    action: &AccountAction,
) -> Result<(), Reject> {
    let is_reserved = match action {
        AccountAction::Delete => true,
        // A form sends the unchanged name along with its other fields.
        AccountAction::UpdateProfile(change)
        | AccountAction::UpdateProfileKeeping { change, .. } => {
            let present = tx.read(&key::profile(user)).unwrap_or_default();
            change.name.as_ref().is_some_and(|name| *name != present.name)
        }
        _ => false,
    };
    if is_reserved && tx.has(&key::listed_name(user)) {
        return Err(Reject::AccountListed);
    }
    Ok(())
}

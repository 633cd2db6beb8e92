//! Which uploaded files a request may name. Readers get links to all that a message or a profile
//! names, so a user names only their own files, those of the back end, and those that they forward.

use cluster_http::Error;
use cluster_log::LogClient;
use proto::{
    error::{ErrorCode, NodeError},
    im::UserId,
};
use state_chat::{
    files,
    files::{FileId, NamedFile},
    model::{Actor, ChatCommand},
};

use crate::{chat::Chat, review::SignUp};

impl Chat {
    /// Checks the files that a command names. A back end may name any of the receiver's
    /// application.
    pub(crate) fn check_files_of(&self, command: &ChatCommand) -> Result<(), Error> {
        let sender = match &command.actor {
            Actor::User { user, .. } => Some(user),
            Actor::Backend { .. } => None,
        };
        self.check_files(sender, &files::named_by_action(&command.action))
    }

    /// Checks the files in the profile of a new account.
    pub(crate) fn check_files_of_sign_up(&self, sign_up: &SignUp) -> Result<(), Error> {
        let named = files::named_by_new_account(&sign_up.user, &sign_up.profile);
        self.check_files((!sign_up.by_backend).then_some(&sign_up.user), &named)
    }

    /// Refuses a file that `sender` may not name, or whose receiver is of another application than
    /// its owner. A file without an owner may go to anybody.
    fn check_files(&self, sender: Option<&UserId>, named: &[NamedFile<'_>]) -> Result<(), Error> {
        if named.is_empty() {
            return Ok(());
        }

        let applications = &self.shared.log.state().applications;
        let mut refusal = None;
        // A session's send does not wait for another thread. This reads a few rows for each file.
        self.shared.log.view(&mut |rows| {
            refusal = named.iter().find_map(|named| {
                let file = files::get(rows, named.id)?;
                if let Some(owner) = &file.owner
                    && !applications.have_same_owner(owner.as_str(), named.receiver)
                {
                    let message =
                        "a file belongs to another application; upload it again in this one";
                    return Some(NodeError::new(ErrorCode::NameNotOwned, message));
                }
                if sender.is_some_and(|sender| !named.is_allowed(rows, sender, &file)) {
                    let message = format!(
                        "the file {} is not the user's own; upload a copy, or forward the content \
                         of a message that has it",
                        named.id
                    );
                    return Some(NodeError::new(ErrorCode::FileNotFound, message));
                }
                None
            });
        })?;
        refusal.map_or(Ok(()), |refusal| Err(refusal.into()))
    }
}

/// The generation of a file's links. Frames are encoded without waiting, so this reads its one row
/// on the caller's thread. A node that cannot read its rows is stopping, and accepts no link.
pub(crate) fn link_generation(log: &LogClient, file: FileId) -> u32 {
    let mut generation = 0;
    let read = log.view(&mut |rows| generation = files::link_generation(rows, file));
    read.map_or(u32::MAX, |()| generation)
}

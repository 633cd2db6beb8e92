//! Keeps the users of applications apart: every user and group of a request is in its sender's
//! reach. That is checked before a callback or the log hears of the request, and so are the
//! application's state and limits, and the owners of the files that it names.

use cluster_http::{Error, Reach};
use cluster_log::Demand;
use im_core::requests::ChatRequest;
use proto::{
    application::claimant,
    error::ErrorCode,
    im::{GroupId, UserId},
    store::Batch,
};
use state_chat::model::{
    Actor, ChatAction, ChatCommand, ChatReply,
    command::{AccountAction, GroupAction},
};
use tokio::time::Instant;

use crate::chat::Chat;

impl Chat {
    /// The names that a user may touch.
    pub(crate) fn reach_of(&self, user: &UserId) -> Reach {
        Reach::of_user(&self.shared.log.state().applications, user.as_str())
    }

    /// Refuses a request with a foreign name.
    pub(crate) fn check_request(&self, reach: &Reach, request: &ChatRequest) -> Result<(), Error> {
        require_all(reach, |visit| {
            request.action.iter().for_each(|action| action.visit_names(visit));
            request.ask.iter().for_each(|query| query.visit_names(visit));
        })?;
        request.action.iter().try_for_each(|action| self.check_new_members(action))
    }

    /// The gate that every command passes on its way to the log. It refuses a message beyond its
    /// application's limit, and a file that its sender may not pass on. Of an application that is
    /// shut out, it lets through only what back ends do to manage or delete its data.
    pub(crate) fn admit(&self, command: &ChatCommand) -> Result<(), Error> {
        use AccountAction::{Create, Login, Refresh};

        self.check_files_of(command)?;

        let log = &self.shared.log;
        match (command.action.unguarded(), &command.actor) {
            (action @ (ChatAction::Send(send) | ChatAction::Schedule { send, .. }), actor) => {
                let mut owner = "";
                send.conversation.visit_names(&mut |name| owner = name);
                if claimant(owner).is_some()
                    && let Err(refusal) = log.permit(owner, Demand::Message)
                    && (refusal.code != ErrorCode::ApplicationLimitReached
                        || !self.is_stored_already(actor, action))
                {
                    return Err(refusal.into());
                }
                Ok(())
            }
            (
                ChatAction::Account { user, action: Create { .. } | Login(_) | Refresh { .. } },
                _,
            )
            | (_, Actor::User { user, .. }) => Ok(log.require_active(user.as_str())?),
            (action, Actor::Backend { .. }) => {
                // Nothing would remove what a back end adds to a deleted application.
                let applications = &log.state().applications;
                let mut is_deleted = false;
                action.visit_names(&mut |name| is_deleted |= applications.is_deleted(name));
                if is_deleted { Err(ErrorCode::ApplicationSuspended.into()) } else { Ok(()) }
            }
        }
    }

    /// Keeps even the cluster's own keys from mixing applications in a group or by an import.
    /// Messages would reach a user who can neither answer nor leave.
    pub(crate) fn check_new_members(&self, action: &ChatAction) -> Result<(), Error> {
        let reach_of =
            |group: &GroupId| Reach::of_user(&self.shared.log.state().applications, group.as_str());
        match action.unguarded() {
            ChatAction::Group {
                action: GroupAction::Remove { .. } | GroupAction::Ban { .. },
                ..
            } => Ok(()),
            ChatAction::Group { group, .. } => {
                require_all(&reach_of(group), |visit| action.visit_names(visit))
            }
            ChatAction::ImportGroups { groups } => groups.iter().try_for_each(|old| {
                let reach = reach_of(&old.group);
                old.new
                    .members
                    .iter()
                    .chain([&old.owner])
                    .try_for_each(|user| reach.require(user.as_str()))
            }),
            ChatAction::ImportChannels { channels } => channels
                .iter()
                .try_for_each(|old| reach_of(&old.channel).require(old.new.community.as_str())),
            ChatAction::ImportFriends { friends } => friends
                .iter()
                .try_for_each(|new| self.reach_of(&new.user).require(new.peer.as_str())),
            ChatAction::ImportMessages { conversation, .. }
            | ChatAction::ImportHistory { conversation, .. } => {
                let mut owner = "";
                conversation.visit_names(&mut |name| owner = name);
                let reach = Reach::of_user(&self.shared.log.state().applications, owner);
                require_all(&reach, |visit| action.visit_names(visit))
            }
            _ => Ok(()),
        }
    }

    /// Ends the subscriptions to live chats and to presence whose names have got another owner, and
    /// the sessions of applications that are shut out.
    pub(crate) fn follow_applications(&self) {
        let applications = self.shared.log.state().applications.clone();
        let is_foreign =
            |user: &str, name: &str| applications.owner_name(user) != applications.owner_name(name);
        self.live(|live| live.remove_foreign_members(Instant::now(), is_foreign));
        self.hub(|hub| hub.end_foreign_subscriptions(is_foreign));

        let is_shut_out = |name: &str| applications.is_shut_out(name);
        self.live(|live| live.close_shut_out(&is_shut_out));
        self.hub(|hub| hub.close_shut_out(&is_shut_out));
    }

    /// Whether a send repeats one whose answer was lost. Its client must not show it as failed.
    fn is_stored_already(&self, actor: &Actor, send: &ChatAction) -> bool {
        let log = &self.shared.log;
        let command = ChatCommand { actor: actor.clone(), action: send.clone() };
        let now = log.log_time();
        let level = log.level();

        let mut reply = None;
        // This reads a few rows, and only at the limit.
        let _ = log.view(&mut |rows| {
            let output = state_chat::apply_at_level(rows, now, level, &command, &mut Batch::new());
            reply = output.ok().map(|output| output.reply);
        });
        matches!(reply, Some(ChatReply::Sent { duplicate: true, .. }))
    }

    /// Whether the application that owns an id lets people sign up. `None`: none owns it.
    pub(crate) fn application_allows_sign_up(&self, user: &str) -> Option<bool> {
        self.shared.log.state().applications.owner(user).map(|owner| owner.terms.allows_sign_up)
    }
}

/// Refuses the first foreign one of the names that `names` shows.
pub(crate) fn require_all<'a>(
    reach: &Reach,
    names: impl FnOnce(&mut dyn FnMut(&'a str)),
) -> Result<(), Error> {
    let mut foreign = None;
    names(&mut |name| foreign = foreign.or_else(|| (!reach.includes(name)).then_some(name)));
    foreign.map_or(Ok(()), |name| reach.require(name))
}

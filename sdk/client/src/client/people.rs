//! Friends, the user's profile and presence, and live chats.

use sdk_core::{
    model::{Content, PresenceStatus},
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
};

use super::unexpected;
use crate::{Client, Error};

/// The server's limit.
const PRESENCE_TEXT_BYTES_MAX: usize = 64;

/// A change of the user's profile. What is `None` stays as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProfileChange {
    /// The name to show.
    pub name: Option<String>,
    /// The address of the avatar.
    pub avatar: Option<String>,
    /// A few words.
    pub about: Option<String>,
}

impl Client {
    /// Sets the user's presence, now and after every reconnect.
    ///
    /// # Errors
    /// [`Error::Invalid`] for the status `Offline`, or a text of more than 64 bytes.
    pub async fn set_presence(&self, status: PresenceStatus, text: &str) -> Result<(), Error> {
        if status == PresenceStatus::Offline {
            return Err(Error::invalid("status", "a connected user can only be invisible"));
        }
        if text.len() > PRESENCE_TEXT_BYTES_MAX {
            let cause = format!("has more than {PRESENCE_TEXT_BYTES_MAX} bytes");
            return Err(Error::invalid("text", cause));
        }

        let status = pb::Status::from(status).into();
        let presence = pb::PresenceSet { status, text: Some(text.to_owned()) };
        self.change(|driver| driver.set_own_presence(presence)).await
    }

    /// Whether a friend request or a request to join needs no answer.
    pub(super) async fn is_accepted(&self, request: Request) -> Result<bool, Error> {
        match self.request(request).await? {
            Response::Requested(requested) => Ok(requested.accepted),
            _ => unexpected(),
        }
    }
}

/// Each method here asks the server, and fails as [`Self::request`] does.
#[expect(clippy::missing_errors_doc, reason = "the block's comment has them")]
impl Client {
    /// Asks a user to be a friend. Returns whether they are friends now.
    pub async fn request_friend(&self, user: &str, message: &str) -> Result<bool, Error> {
        let user = user.to_owned();
        let request = pb::FriendRequest { user, message: message.to_owned(), ..Default::default() };
        self.is_accepted(Request::FriendRequest(request)).await
    }

    /// Answers a friend request.
    pub async fn answer_friend(&self, user: &str, accept: bool) -> Result<(), Error> {
        let answer = pb::FriendAnswer { user: user.to_owned(), accept, remark: String::new() };
        self.perform(Request::FriendAnswer(answer)).await
    }

    /// Ends a friendship.
    pub async fn remove_friend(&self, user: &str) -> Result<(), Error> {
        self.perform(Request::FriendRemove(pb::FriendRemove { user: user.to_owned() })).await
    }

    /// Blocks a user, or lifts the block.
    pub async fn block(&self, user: &str, on: bool) -> Result<(), Error> {
        self.perform(Request::Block(pb::Block { user: user.to_owned(), unblock: !on })).await
    }

    /// Changes the user's profile.
    pub async fn update_profile(&self, change: ProfileChange) -> Result<(), Error> {
        let ProfileChange { name, avatar, about } = change;
        let set = pb::ProfileSet { name, avatar, about, ..pb::ProfileSet::default() };
        self.perform(Request::ProfileSet(set)).await
    }

    /// Writes in a live chat whose view is open.
    pub async fn send_live(&self, room: &str, content: Content) -> Result<(), Error> {
        let content = Some(content.try_into()?);
        let send = pb::LiveSend { room: room.to_owned(), content, ..pb::LiveSend::default() };
        self.perform(Request::LiveSend(send)).await
    }

    /// Adds 1 to 100 likes to a live chat whose view is open.
    pub async fn like_live(&self, room: &str, count: u32) -> Result<(), Error> {
        self.perform(Request::LiveLike(pb::LiveLike { room: room.to_owned(), count })).await
    }
}

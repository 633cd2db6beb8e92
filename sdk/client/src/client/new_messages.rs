//! Each new message, once and at the application's pace.

use std::sync::{Arc, Weak};

use sdk_core::{
    Interests, Topic,
    model::{Content, Message, Status},
};
use sdk_store::StoreError;

use super::Client;
use crate::{
    Error, View,
    driver::{Driver, Handle},
    session::Session,
    view::Query,
};

/// The messages of other users in all conversations and threads, each conversation's in order.
///
/// The store remembers which were handed over, so each comes once, also if it was sent while the
/// client was closed. A new store begins with the unread ones. Several of these share the messages.
#[derive(Debug)]
pub struct NewMessages {
    client: Weak<Handle>,
    is_ready: View<bool>,
}

impl Client {
    /// Begins to take every new message, which the client fetches for as long as this is open.
    ///
    /// # Errors
    /// [`Error::Full`] beyond 1,024 views.
    pub async fn new_messages(&self) -> Result<NewMessages, Error> {
        let is_ready = self.observe(ReadinessQuery).await?;
        Ok(NewMessages { client: Arc::downgrade(&self.0), is_ready })
    }
}

impl NewMessages {
    /// The next message, or `None` when this or the client is closed.
    pub async fn next(&self) -> Option<Message> {
        while !self.is_ready.is_closed() {
            if self.is_ready.current() {
                // A store that has failed or is suspended becomes ready again when it reopens.
                let client = Client(self.client.upgrade()?);
                let user = client.user().to_owned();
                if let Ok(Some(message)) = client.call(move |driver| take(driver, &user)).await {
                    return Some(message);
                }
            }
            self.is_ready.next().await?;
        }
        None
    }

    /// Stops taking messages, for languages that cannot drop a value.
    pub fn close(&self) {
        self.is_ready.close();
    }
}

/// Whether the store has history that is still to be handed over.
struct ReadinessQuery;

impl Query for ReadinessQuery {
    type Value = bool;

    fn depends_on(&self, topic: &Topic) -> bool {
        *topic == Topic::Conversations
    }

    fn read(&mut self, session: &Session) -> Result<bool, StoreError> {
        Ok(session.core.new_messages().is_some())
    }

    fn read_stopped(&self, _status: Status) -> Option<bool> {
        Some(false)
    }

    fn add_interests(&self, _is_ready: &bool, interests: &mut Interests) {
        interests.new_messages = true;
    }
}

/// Moves the cursors on to the next message that another user wrote and has not recalled.
fn take(driver: &mut Driver, user: &str) -> Result<Option<Message>, Error> {
    while let Some((conversation, range)) = driver.session()?.core.new_messages() {
        let first = driver.read(|session| session.store.first_seq(&conversation, range))?;
        let seq = first.unwrap_or(range.high);
        let message = driver.read(|session| session.store.message(&conversation, seq))?;
        driver.session()?.core.hand_over(&conversation, seq);

        let message = message.filter(|message| {
            message.sender != user
                && !matches!(message.content, Content::Notice { .. } | Content::Recalled { .. })
        });
        if message.is_some() {
            return Ok(message);
        }
    }
    Ok(None)
}

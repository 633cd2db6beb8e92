//! Edits, recalls, reactions, pins and schedules, which are as durable as a send.

use sdk_core::{
    Topic,
    model::{Change, Content, EditOptions, SendOptions, WaitingChange},
};

use crate::{Client, Error, View, clock, view::Lookup};

/// Each change here is safe on the device, and shows in the views, before anything is sent. Its
/// call returns with the server's answer, as soon as the client is offline, or after 30 s. In the
/// last two cases it succeeds, the change goes on waiting, and a refusal is an
/// [`Event::ChangeRefused`](crate::model::Event::ChangeRefused).
///
/// It fails with [`Error::Invalid`], [`Error::Full`] and [`Error::Refused`], and nothing is left of
/// it then. After [`Error::Ended`] it stays in the outbox.
#[expect(clippy::missing_errors_doc, reason = "the block's comment has them")]
impl Client {
    /// Replaces the content of the user's own message.
    pub async fn edit(&self, conversation: &str, seq: u64, content: Content) -> Result<(), Error> {
        self.edit_with_options(conversation, seq, content, EditOptions::default()).await
    }

    /// [`Self::edit`], which also changes the message's mentions or data.
    pub async fn edit_with_options(
        &self,
        conversation: &str,
        seq: u64,
        content: Content,
        options: EditOptions,
    ) -> Result<(), Error> {
        self.submit(conversation, Change::Edit { seq, content, options }).await
    }

    /// Removes a message's content for everybody. A placeholder stays.
    pub async fn recall(&self, conversation: &str, seq: u64) -> Result<(), Error> {
        self.submit(conversation, Change::Recall { seq }).await
    }

    /// Deletes a message for the user alone.
    pub async fn hide(&self, conversation: &str, seq: u64) -> Result<(), Error> {
        self.submit(conversation, Change::Hide { seq }).await
    }

    /// Gives a reaction, or takes it back.
    pub async fn react(
        &self,
        conversation: &str,
        seq: u64,
        reaction: &str,
        on: bool,
    ) -> Result<(), Error> {
        self.submit(conversation, Change::React { seq, reaction: reaction.to_owned(), on }).await
    }

    /// Pins a message for everybody, or unpins it.
    pub async fn pin_message(&self, conversation: &str, seq: u64, on: bool) -> Result<(), Error> {
        self.submit(conversation, Change::Pin { seq, on }).await
    }

    /// Has the server send a message at a time in Unix milliseconds, and returns its id.
    pub async fn schedule(
        &self,
        conversation: &str,
        content: Content,
        options: SendOptions,
        at: u64,
    ) -> Result<String, Error> {
        let id = hex::encode(clock::new_cmid()?);
        self.submit(conversation, Change::Schedule { id: id.clone(), at, content, options })
            .await?;
        Ok(id)
    }

    /// Removes a scheduled message that has not been sent.
    pub async fn cancel_scheduled(&self, id: &str) -> Result<(), Error> {
        self.submit("", Change::CancelScheduled { id: id.to_owned() }).await
    }

    /// Observes the changes that the server does not have yet, the oldest first. [`Self::discard`]
    /// takes one back.
    pub async fn waiting_changes(&self) -> Result<View<Vec<WaitingChange>>, Error> {
        self.observe(Lookup {
            key: (),
            topics: vec![Topic::Changes],
            read: |(), session| session.store.waiting_changes(),
            add_interests: |(), _, _| {},
        })
        .await
    }

    async fn submit(&self, conversation: &str, change: Change) -> Result<(), Error> {
        let key = clock::new_cmid()?;
        let conversation = conversation.to_owned();
        let response = self.call(move |driver| {
            let message_at = match change.seq() {
                Some(seq) => {
                    driver.read(|session| session.store.message_time(&conversation, seq))?
                }
                None => None,
            };

            let session = driver.session()?;
            let id = session.core.change(clock::now(), key, &conversation, change, message_at)?;
            Ok(session.await_response(id))
        });

        // A session that ends leaves the change to the next one.
        response.await?.await.map_or(Ok(()), |result| Ok(result.map(drop)?))
    }
}

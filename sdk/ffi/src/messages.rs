//! The client's methods for messages and conversations.

use std::path::Path;

use sdk_client::{
    Error as ChatError, SearchPage,
    model::{Content, EditOptions, Message, Receipts, SendOptions, SettingsChange},
};

use crate::client::NativeClient;

/// A file on the device, to be sent.
#[derive(uniffi::Record)]
pub(crate) struct LocalFile {
    /// Where it is.
    path: String,
    /// The name that recipients see.
    name: String,
}

#[uniffi::export]
impl NativeClient {
    /// Puts a message into the outbox, also offline, and returns its id.
    #[uniffi::method(default(options = None))]
    async fn send(
        &self,
        conversation: String,
        content: Content,
        options: Option<SendOptions>,
    ) -> Result<String, ChatError> {
        self.0.send(&conversation, content, options.unwrap_or_default()).await
    }

    /// The same as `send`, for words and the most common options.
    #[uniffi::method(default(reply_to = None, thread = None, mentions = []))]
    async fn send_text(
        &self,
        conversation: String,
        text: String,
        reply_to: Option<u64>,
        thread: Option<u64>,
        mentions: Vec<String>,
    ) -> Result<String, ChatError> {
        let options = SendOptions { reply_to, thread, mentions, ..SendOptions::default() };
        self.0.send(&conversation, Content::Text { text }, options).await
    }

    /// The same as `send`, for what another message holds, with its attachments.
    #[uniffi::method(default(options = None))]
    async fn forward(
        &self,
        conversation: String,
        message: Message,
        options: Option<SendOptions>,
    ) -> Result<String, ChatError> {
        self.0.forward(&conversation, message, options.unwrap_or_default()).await
    }

    /// Puts the file at `path` into the outbox, and returns the message's id.
    #[uniffi::method(default(options = None))]
    async fn send_file(
        &self,
        conversation: String,
        path: String,
        name: String,
        options: Option<SendOptions>,
    ) -> Result<String, ChatError> {
        self.0.send_file(&conversation, Path::new(&path), &name, options.unwrap_or_default()).await
    }

    /// Puts one message with a text and up to ten files into the outbox, and returns its id.
    #[uniffi::method(default(options = None))]
    async fn send_files(
        &self,
        conversation: String,
        text: String,
        files: Vec<LocalFile>,
        options: Option<SendOptions>,
    ) -> Result<String, ChatError> {
        let file = |LocalFile { path, name }| sdk_client::LocalFile { path: path.into(), name };
        let files = files.into_iter().map(file).collect();
        self.0.send_files(&conversation, &text, files, options.unwrap_or_default()).await
    }

    /// Waits until the server has stored or refused a message, or until it is discarded.
    async fn wait_until_sent(&self, id: String) -> Result<(), ChatError> {
        self.0.wait_until_sent(&id).await
    }

    /// Tries a failed message again.
    async fn resend(&self, id: String) -> Result<(), ChatError> {
        self.0.resend(&id).await
    }

    /// Removes a message or a waiting change from the outbox.
    async fn discard(&self, id: String) -> Result<(), ChatError> {
        self.0.discard(&id).await
    }

    /// Has the server send a message `at` a time in Unix milliseconds, and returns its id.
    #[uniffi::method(default(options = None))]
    async fn schedule(
        &self,
        conversation: String,
        content: Content,
        at: u64,
        options: Option<SendOptions>,
    ) -> Result<String, ChatError> {
        self.0.schedule(&conversation, content, options.unwrap_or_default(), at).await
    }

    /// Cancels a scheduled message.
    async fn cancel_scheduled(&self, id: String) -> Result<(), ChatError> {
        self.0.cancel_scheduled(&id).await
    }

    /// Replaces the content of a message, and with `options` its mentions or data.
    #[uniffi::method(default(options = None))]
    async fn edit(
        &self,
        conversation: String,
        seq: u64,
        content: Content,
        options: Option<EditOptions>,
    ) -> Result<(), ChatError> {
        self.0.edit_with_options(&conversation, seq, content, options.unwrap_or_default()).await
    }

    /// Takes a message back from everybody.
    async fn recall(&self, conversation: String, seq: u64) -> Result<(), ChatError> {
        self.0.recall(&conversation, seq).await
    }

    /// Deletes a message for the user alone.
    async fn hide(&self, conversation: String, seq: u64) -> Result<(), ChatError> {
        self.0.hide(&conversation, seq).await
    }

    /// Adds or removes the user's reaction.
    #[uniffi::method(default(on = true))]
    async fn react(
        &self,
        conversation: String,
        seq: u64,
        reaction: String,
        on: bool,
    ) -> Result<(), ChatError> {
        self.0.react(&conversation, seq, &reaction, on).await
    }

    /// Pins or unpins a message for everybody.
    #[uniffi::method(default(on = true))]
    async fn pin_message(&self, conversation: String, seq: u64, on: bool) -> Result<(), ChatError> {
        self.0.pin_message(&conversation, seq, on).await
    }

    /// The sequence numbers of a conversation's pinned messages.
    async fn pins(&self, conversation: String) -> Result<Vec<u64>, ChatError> {
        self.0.pins(&conversation).await
    }

    /// Who has read and received a message.
    async fn receipts(&self, conversation: String, seq: u64) -> Result<Receipts, ChatError> {
        self.0.receipts(&conversation, seq).await
    }

    /// Follows the thread of the message `root`, or stops.
    #[uniffi::method(default(on = true))]
    async fn follow_thread(
        &self,
        conversation: String,
        root: u64,
        on: bool,
    ) -> Result<(), ChatError> {
        self.0.follow_thread(&conversation, root, on).await
    }

    /// Marks a conversation or a thread as read, up to `seq` or entirely.
    #[uniffi::method(default(thread = None, seq = None))]
    async fn mark_read(
        &self,
        conversation: String,
        thread: Option<u64>,
        seq: Option<u64>,
    ) -> Result<(), ChatError> {
        self.0.mark_read(&conversation, thread, seq).await
    }

    /// Changes the user's settings of a conversation, also offline.
    async fn change_settings(
        &self,
        conversation: String,
        change: SettingsChange,
    ) -> Result<(), ChatError> {
        self.0.change_settings(&conversation, change).await
    }

    /// Keeps what the user began to write, for all devices.
    async fn set_draft(&self, conversation: String, text: String) -> Result<(), ChatError> {
        self.0.set_draft(&conversation, &text).await
    }

    /// Tells the others whether the user is typing.
    async fn set_typing(&self, conversation: String, typing: bool) -> Result<(), ChatError> {
        self.0.set_typing(&conversation, typing).await
    }

    /// Takes a conversation off the list. With `clear`, the user's history of it goes too.
    #[uniffi::method(default(clear = false))]
    async fn hide_conversation(&self, conversation: String, clear: bool) -> Result<(), ChatError> {
        self.0.hide_conversation(&conversation, clear).await
    }

    /// Finds stored messages, the newest first, also offline.
    #[uniffi::method(default(conversation = None, count = 50))]
    async fn search(
        &self,
        words: String,
        conversation: Option<String>,
        count: u32,
    ) -> Result<Vec<Message>, ChatError> {
        self.0.search(&words, conversation.as_deref(), count).await
    }

    /// Finds messages on the server. `after` is the `next` of the previous page.
    #[uniffi::method(default(conversation = None, after = None))]
    async fn search_server(
        &self,
        words: String,
        conversation: Option<String>,
        after: Option<String>,
    ) -> Result<SearchPage, ChatError> {
        self.0.search_server(&words, conversation.as_deref(), after.as_deref()).await
    }

    /// Downloads a file, a thumbnail or an avatar unless it is there, and returns its path.
    async fn download(&self, link: String) -> Result<String, ChatError> {
        let path = self.0.download(&link).await?;
        Ok(path.to_string_lossy().into_owned())
    }

    /// Sends a message to a live chat that is observed.
    async fn send_live(&self, room: String, content: Content) -> Result<(), ChatError> {
        self.0.send_live(&room, content).await
    }

    /// Adds likes to a live chat that is observed.
    #[uniffi::method(default(count = 1))]
    async fn like_live(&self, room: String, count: u32) -> Result<(), ChatError> {
        self.0.like_live(&room, count).await
    }
}

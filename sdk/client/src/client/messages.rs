//! Sending and finding messages, and the user's settings of conversations.

use std::path::{Path, PathBuf};

use sdk_core::{
    Draft, ThreadId, Topic, ids,
    model::{Connection, Content, Message, Receipts, SendOptions, SendState, SettingsChange},
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
};

use super::{next_page, unexpected};
use crate::{Client, Error, clock, files, folder, view::Lookup};

/// The most results of a local search.
const FOUND_MAX: u32 = 1_000;
/// The server's limit for a search. It holds for the store too, so that both take the same.
const WORDS_BYTES_MAX: usize = 2_048;
/// The server's limit for a text's attachments.
const ATTACHMENTS_MAX: usize = 10;

/// A file on the device, to be sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocalFile {
    /// Where it is.
    pub path: PathBuf,
    /// The name that recipients see.
    pub name: String,
}

/// A page of the server's search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SearchPage {
    /// The newest first.
    pub messages: Vec<Message>,
    /// The `after` of the next page. An empty page may have one too.
    pub next: Option<String>,
}

impl Client {
    /// Puts a message into the outbox, and returns its id once it is safe on the device. The
    /// timeline shows what becomes of it.
    ///
    /// # Errors
    /// [`Error::Invalid`] for the conversation's id or the kind of content, and [`Error::Full`].
    pub async fn send(
        &self,
        conversation: &str,
        content: Content,
        options: SendOptions,
    ) -> Result<String, Error> {
        self.enqueue(clock::new_cmid()?, conversation, Draft::Content(content), options).await
    }

    /// [`Self::send`] for plain text.
    ///
    /// # Errors
    /// Those of [`Self::send`].
    pub async fn send_text(&self, conversation: &str, text: &str) -> Result<String, Error> {
        let content = Content::Text { text: text.to_owned() };
        self.send(conversation, content, SendOptions::default()).await
    }

    /// [`Self::send`] for what another message holds, with its attachments. Nothing is uploaded.
    ///
    /// # Errors
    /// Also [`Error::Invalid`] for a message whose files are still being uploaded.
    pub async fn forward(
        &self,
        conversation: &str,
        message: Message,
        options: SendOptions,
    ) -> Result<String, Error> {
        let Message { content, attachments, .. } = message;
        let is_uploading = |part: &Content| {
            part.attachment().is_some_and(|file| file.id.is_empty() && file.url.is_empty())
        };
        if is_uploading(&content) || attachments.iter().any(is_uploading) {
            return Err(Error::invalid("message", "its files are not uploaded yet"));
        }

        let draft = Draft::Forwarded { content, attachments };
        self.enqueue(clock::new_cmid()?, conversation, draft, options).await
    }

    /// [`Self::send`] for a file, which is copied first. The server makes an image, a voice message
    /// or a video of it by its content.
    ///
    /// # Errors
    /// Also [`Error::Invalid`] if the file cannot be read.
    pub async fn send_file(
        &self,
        conversation: &str,
        path: &Path,
        name: &str,
        options: SendOptions,
    ) -> Result<String, Error> {
        let draft = |sizes: Vec<u64>| Draft::File { name: name.into(), bytes: sizes.iter().sum() };
        self.enqueue_files(conversation, vec![path.to_owned()], draft, options).await
    }

    /// [`Self::send_file`] for one message with a text, which may be empty, and its attachments.
    ///
    /// # Errors
    /// Also [`Error::Invalid`] unless there are 1 to 10 files.
    pub async fn send_files(
        &self,
        conversation: &str,
        text: &str,
        files: Vec<LocalFile>,
        options: SendOptions,
    ) -> Result<String, Error> {
        if !(1..=ATTACHMENTS_MAX).contains(&files.len()) {
            let cause = format!("are {}, and a message takes 1 to {ATTACHMENTS_MAX}", files.len());
            return Err(Error::invalid("files", cause));
        }

        let (paths, names): (Vec<_>, Vec<_>) =
            files.into_iter().map(|file| (file.path, file.name)).unzip();
        let draft = |sizes: Vec<u64>| Draft::TextWithFiles {
            text: text.to_owned(),
            files: names.into_iter().zip(sizes).collect(),
        };
        self.enqueue_files(conversation, paths, draft, options).await
    }

    /// Waits until the message with this id is stored or discarded, however long that takes.
    ///
    /// # Errors
    /// [`Error::Refused`] if it has failed, and [`Error::Ended`] if the client has stopped
    /// connecting. The message stays in the outbox.
    pub async fn wait_until_sent(&self, id: &str) -> Result<(), Error> {
        let cmid = ids::parse_cmid(id)?;
        let found = self.call(move |driver| driver.read(|session| session.store.outgoing(cmid)));
        let Some(message) = found.await? else { return Ok(()) };

        let states = self.observe(Lookup {
            key: cmid,
            topics: vec![Topic::Messages(message.conversation), Topic::Status],
            read: |cmid, session| {
                let state = session.store.outgoing(*cmid)?.map(|message| message.state);
                Ok((state, session.core.status().connection))
            },
            add_interests: |_, _, _| {},
        });
        let states = states.await?;
        loop {
            match states.next().await.ok_or(Error::Closed)? {
                (None | Some(SendState::Sent), _) => return Ok(()),
                (Some(SendState::Failed { failure }), _) => return Err(Error::Refused { failure }),
                (_, Connection::Ended { reason }) => return Err(Error::Ended { reason }),
                (Some(SendState::Uploading { .. } | SendState::Sending), _) => {}
            }
        }
    }

    /// Sends a failed message again, behind those that wait.
    ///
    /// # Errors
    /// [`Error::Invalid`] if no failed message has this id.
    pub async fn resend(&self, id: &str) -> Result<(), Error> {
        let cmid = ids::parse_cmid(id)?;
        self.act(move |core, now| core.resend(now, cmid)).await
    }

    /// Takes a waiting or failed message, or a waiting change, out of the outbox.
    ///
    /// # Errors
    /// [`Error::Invalid`] if it is not there, or has gone to the server.
    pub async fn discard(&self, id: &str) -> Result<(), Error> {
        let cmid = ids::parse_cmid(id)?;
        self.act(move |core, _| core.discard(cmid)).await
    }

    /// Marks a conversation, or one of its threads, as read up to `seq` or else to its end.
    ///
    /// # Errors
    /// [`Error::Invalid`] for the conversation's id.
    pub async fn mark_read(
        &self,
        conversation: &str,
        thread: Option<u64>,
        seq: Option<u64>,
    ) -> Result<(), Error> {
        let conversation = self.checked(conversation)?;
        self.call(move |driver| {
            if let Some(root) = thread {
                let stored = driver.read(|session| session.store.thread(&conversation, root))?;
                let thread = ThreadId { conversation, root };
                driver.session()?.core.mark_thread_read(thread, seq, stored);
            } else {
                driver.session()?.core.mark_read(&conversation, seq);
            }
            Ok(())
        })
        .await
    }

    /// Changes the user's settings of a conversation, on all devices.
    ///
    /// # Errors
    /// [`Error::Invalid`] for the conversation's id, or a value beyond its limit.
    pub async fn change_settings(
        &self,
        conversation: &str,
        change: SettingsChange,
    ) -> Result<(), Error> {
        let conversation = conversation.to_owned();
        let key = clock::new_cmid()?;
        self.act(move |core, _| core.change_settings(key, &conversation, change)).await
    }

    /// Keeps what the user began to write.
    ///
    /// # Errors
    /// Those of [`Self::change_settings`].
    pub async fn set_draft(&self, conversation: &str, text: &str) -> Result<(), Error> {
        let change = SettingsChange { draft: Some(text.to_owned()), ..SettingsChange::default() };
        self.change_settings(conversation, change).await
    }

    /// Reports that the user is typing, or has stopped. Call it on every key.
    ///
    /// # Errors
    /// [`Error::Invalid`] for the conversation's id.
    pub async fn set_typing(&self, conversation: &str, typing: bool) -> Result<(), Error> {
        let conversation = self.checked(conversation)?;
        self.act(move |core, now| {
            core.set_typing(now, &conversation, typing);
            Ok(())
        })
        .await
    }

    /// The newest `count` messages on the device that have all of `words`, without case, whole or
    /// as parts of longer ones.
    ///
    /// # Errors
    /// [`Error::Invalid`] beyond 2,048 bytes of words or 1,000 results.
    pub async fn search(
        &self,
        words: &str,
        conversation: Option<&str>,
        count: u32,
    ) -> Result<Vec<Message>, Error> {
        if words.len() > WORDS_BYTES_MAX {
            return Err(Error::invalid("words", format!("have more than {WORDS_BYTES_MAX} bytes")));
        }
        if count > FOUND_MAX {
            return Err(Error::invalid("count", format!("it is more than {FOUND_MAX}")));
        }

        let words = words.to_owned();
        let conversation = conversation.map(|id| self.checked(id)).transpose()?;
        self.call(move |driver| {
            driver.read(|session| {
                session.store.search(&words, conversation.as_deref(), count as usize)
            })
        })
        .await
    }

    /// Copies files into the outbox, and queues the draft that is made of their sizes.
    async fn enqueue_files(
        &self,
        conversation: &str,
        paths: Vec<PathBuf>,
        draft: impl FnOnce(Vec<u64>) -> Draft,
        options: SendOptions,
    ) -> Result<String, Error> {
        let cmid = clock::new_cmid()?;
        let copy = self.0.folder.outbox_file(&cmid);
        let target = copy.clone();
        let copying = self.0.runtime.spawn_blocking(move || files::copy_to_outbox(&paths, &target));

        let sending = async {
            let sizes = copying.await.map_err(|_| Error::Closed)??;
            self.enqueue(cmid, conversation, draft(sizes), options).await
        };
        sending.await.inspect_err(|_| folder::remove_file(&copy))
    }

    async fn enqueue(
        &self,
        cmid: ids::Cmid,
        conversation: &str,
        draft: Draft,
        options: SendOptions,
    ) -> Result<String, Error> {
        let conversation = conversation.to_owned();
        self.act(move |core, now| core.send(now, cmid, &conversation, draft, options)).await?;
        Ok(hex::encode(cmid))
    }

    fn checked(&self, conversation: &str) -> Result<String, Error> {
        ids::check_conversation(self.user(), conversation)?;
        Ok(conversation.to_owned())
    }
}

/// Each method here asks the server, and fails as [`Self::request`] does.
#[expect(clippy::missing_errors_doc, reason = "the block's comment has them")]
impl Client {
    /// Who has read and received a message.
    pub async fn receipts(&self, conversation: &str, seq: u64) -> Result<Receipts, Error> {
        let request = pb::ReceiptsGet { conversation: conversation.to_owned(), seq };
        match self.request(Request::ReceiptsGet(request)).await? {
            Response::Receipts(receipts) => Ok(receipts.into()),
            _ => unexpected(),
        }
    }

    /// The sequence numbers of a conversation's pinned messages, for [`Self::timeline_at`].
    pub async fn pins(&self, conversation: &str) -> Result<Vec<u64>, Error> {
        let request = pb::PinsGet { conversation: conversation.to_owned() };
        let Response::Sequences(pins) = self.request(Request::PinsGet(request)).await? else {
            return unexpected();
        };

        // Only a message that is on the device tells its sender.
        let conversation = conversation.to_owned();
        self.call(move |driver| {
            let mut visible = Vec::new();
            for seq in pins.seqs {
                let stored = driver.read(|session| session.store.message(&conversation, seq))?;
                visible.extend(stored.is_none_or(|own| own.placeholder.is_none()).then_some(seq));
            }
            Ok(visible)
        })
        .await
    }

    /// Follows a thread, so that its replies count as unread, or stops following it.
    pub async fn follow_thread(
        &self,
        conversation: &str,
        root: u64,
        on: bool,
    ) -> Result<(), Error> {
        let follow =
            pb::ThreadFollow { conversation: conversation.to_owned(), root, unfollow: !on };
        self.perform(Request::ThreadFollow(follow)).await
    }

    /// Takes a conversation off the list until its next message. `clear` also deletes its history
    /// for the user. Both spare what is later than the messages that this device knows or sends.
    pub async fn hide_conversation(&self, conversation: &str, clear: bool) -> Result<(), Error> {
        let conversation = conversation.to_owned();
        let hide = pb::ConversationHide { conversation, clear, keep_listed: false };
        self.perform(Request::ConversationHide(hide)).await
    }

    /// [`Self::search`] in the whole history, a page at a time.
    pub async fn search_server(
        &self,
        words: &str,
        conversation: Option<&str>,
        after: Option<&str>,
    ) -> Result<SearchPage, Error> {
        let conversation = conversation.unwrap_or_default().to_owned();
        self.search_page(pb::Search { conversation, ..pb::Search::default() }, words, after).await
    }

    pub(super) async fn search_page(
        &self,
        scope: pb::Search,
        words: &str,
        after: Option<&str>,
    ) -> Result<SearchPage, Error> {
        let after = after.unwrap_or_default().to_owned();
        let search = pb::Search { words: words.to_owned(), after, ..scope };
        let Response::Found(found) = self.request(Request::Search(search)).await? else {
            return unexpected();
        };

        let viewer = self.call(|driver| driver.read(|session| session.store.viewer())).await?;
        let hits = found.messages.into_iter();
        let messages = hits.filter_map(|hit| viewer.whole(&hit.conversation, hit.message?));
        Ok(SearchPage { messages: messages.collect(), next: next_page(found.next) })
    }
}

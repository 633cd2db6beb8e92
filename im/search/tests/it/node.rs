//! What a node does around the index: it applies commands to rows, and feeds it their changes.

use std::{
    path::PathBuf,
    sync::{
        Arc, Barrier,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use im_search::{ERASE_WITHIN, Feed, Host, Index, Indexer, Settings};
use parking_lot::{Mutex, RwLock};
use proto::{
    im::{ClientKey, ConversationId, Credential, Reject, Sequence, UserId, account::ContactRules},
    store::{Batch, Memory, View},
    time::LogTime,
};
use state_chat::{
    MessagePlace, SearchMethod,
    model::{
        Actor, Body, ChatAction, ChatCommand, ChatReply, Content, MessageOptions,
        command::{AccountAction, GroupAction, MessageAction, NewGroup, Send},
        group::{GroupInfo, GroupKind},
        message::RemovalReason,
        query::{Search, SearchResults},
    },
};
use tempfile::TempDir;

pub(crate) const USERS: [&str; 4] = ["ada", "bob", "cyd", "dan"];
const WITHIN: Duration = Duration::from_mins(2);

/// The rows, and the room on the disk.
#[derive(Clone, Default)]
pub(crate) struct Disk {
    pub(crate) rows: Arc<RwLock<Memory>>,
    pub(crate) used_bytes: Arc<AtomicU64>,
    /// The indexer meets it twice after its next read.
    pub(crate) pause: Arc<Mutex<Option<Arc<Barrier>>>>,
}

impl Host for Disk {
    fn read(&self, look: &mut dyn FnMut(&dyn View)) {
        look(&*self.rows.read());

        let pause = self.pause.lock().take();
        if let Some(barrier) = pause {
            barrier.wait();
            barrier.wait();
        }
    }

    fn free_bytes(&self) -> u64 {
        u64::MAX - self.used_bytes.load(Ordering::SeqCst)
    }
}

pub(crate) struct Node {
    pub(crate) disk: Disk,
    pub(crate) index: Index,
    pub(crate) now: LogTime,
    /// Applies from the next start on.
    pub(crate) erase_within: Duration,
    feed: Feed,
    indexer: Option<Indexer>,
    folder: TempDir,
    keys: u128,
}

impl Node {
    /// A node with the accounts of [`USERS`], whose index is not started.
    pub(crate) fn stopped() -> Self {
        let index = Index::default();
        let mut node = Self {
            disk: Disk::default(),
            feed: index.feed(),
            index,
            now: LogTime(1_000_000),
            erase_within: ERASE_WITHIN,
            indexer: None,
            folder: TempDir::new().unwrap(),
            keys: 0,
        };

        for name in USERS {
            let action = AccountAction::Create {
                key: node.key(),
                credential: Credential::External,
                profile: Box::default(),
                rules: ContactRules::default(),
            };
            node.act(None, ChatAction::Account { user: user(name), action }).unwrap();
        }
        node
    }

    /// The same with a complete index.
    pub(crate) fn started() -> Self {
        let mut node = Self::stopped();
        node.restart();
        node
    }

    pub(crate) fn dir(&self) -> PathBuf {
        self.folder.path().join("search")
    }

    /// Until the next start, the index learns of no command, as if a crash had lost their changes.
    pub(crate) fn stop(&mut self) {
        if let Some(indexer) = self.indexer.take() {
            indexer.stop();
        }
    }

    pub(crate) fn restart_without_waiting(&mut self) {
        self.stop();
        self.index = Index::default();
        self.feed = self.index.feed();
        self.feed.on_restored();
        self.make_visible();

        let settings = Settings { dir: self.dir(), salt: 7, erase_within: self.erase_within };
        self.indexer = Some(self.index.start(settings, self.disk.clone()).unwrap());
    }

    pub(crate) fn restart(&mut self) {
        self.restart_without_waiting();
        self.wait_until_complete();
    }

    pub(crate) fn wait_until_complete(&self) {
        until("the index to be complete", || self.index.is_complete());
    }

    /// Runs commands of which the index only learns as of a leader's snapshot.
    pub(crate) fn install_snapshot(&mut self, commands: impl FnOnce(&mut Self)) {
        let feed = std::mem::replace(&mut self.feed, Index::default().feed());
        commands(self);

        self.feed = feed;
        self.feed.on_restored();
        self.make_visible();
    }

    pub(crate) fn key(&mut self) -> ClientKey {
        self.keys += 1;
        ClientKey(self.keys.to_be_bytes())
    }

    /// Applies a command of a user or of the back end, as one of several in a round.
    pub(crate) fn apply(
        &mut self,
        by: Option<&str>,
        action: ChatAction,
    ) -> Result<ChatReply, Reject> {
        let actor = match by {
            Some(name) => Actor::User { user: user(name), session: None, epoch: None },
            None => Actor::Backend { user: None },
        };
        let mut rows = self.disk.rows.write();
        let mut batch = Batch::new();
        let output =
            state_chat::apply(&*rows, self.now, &ChatCommand { actor, action }, &mut batch)?;

        self.feed.on_applied(self.now, &batch);
        rows.write(batch);
        Ok(output.reply)
    }

    pub(crate) fn make_visible(&mut self) {
        self.feed.on_visible(self.now);
    }

    /// Applies a command in a round of its own, a millisecond later.
    pub(crate) fn act(
        &mut self,
        by: Option<&str>,
        action: ChatAction,
    ) -> Result<ChatReply, Reject> {
        self.now.0 += 1;
        let reply = self.apply(by, action);
        self.make_visible();
        reply
    }

    pub(crate) fn message(&mut self, to: &str, content: Content) -> Box<Send> {
        let options = MessageOptions::default();
        Box::new(Send { conversation: conversation(to), key: self.key(), content, options })
    }

    pub(crate) fn send(&mut self, by: &str, to: &str, words: &str) -> Sequence {
        let send = self.message(to, text(words));
        match self.act(Some(by), ChatAction::Send(send)) {
            Ok(ChatReply::Sent { seq, .. }) => seq,
            other => panic!("not sent: {other:?}"),
        }
    }

    /// The command that creates a group of its sender and `members`.
    pub(crate) fn new_group(&mut self, id: &str, members: &[&str]) -> ChatAction {
        let group = NewGroup {
            key: self.key(),
            kind: GroupKind::Private,
            info: GroupInfo { name: id.to_owned(), ..GroupInfo::default() },
            rules: None,
            members: members.iter().copied().map(user).collect(),
        };
        on_group(id, GroupAction::Create(Box::new(group)))
    }

    /// The texts that a user finds in all conversations.
    pub(crate) fn find(&self, by: &str, words: &str) -> Vec<String> {
        let rows = self.disk.rows.read();
        let search = search(by, words);
        let found = all_pages(&search, |page| self.index.search(&*rows, Some(&page.user), page));

        let messages = found.unwrap().messages.into_iter();
        let contents = messages.map(|(_, message)| match message.body {
            Body::Content(Content::Text { text }) => text,
            other => panic!("not a text: {other:?}"),
        });
        contents.collect()
    }

    /// Checks that the index and the scan find the same, with the newest first. Returns how many
    /// messages that is.
    pub(crate) fn compare(&self, search: &Search) -> usize {
        let rows = self.disk.rows.read();
        let viewer = Some(&search.user);
        let scan = |page: &Search| state_chat::search(&*rows, viewer, page, SearchMethod::Scan);

        let expected = all_pages(search, scan).map(places);
        let is_newest_first = expected.iter().all(|places| places.is_sorted_by(|a, b| a > b));
        assert!(is_newest_first, "the scan of {search:?}");
        let indexed = all_pages(search, |page| self.index.search(&*rows, viewer, page));
        assert_eq!(indexed.map(places), expected, "{search:?}");
        expected.map_or(0, |places| places.len())
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.stop();
    }
}

fn all_pages(
    search: &Search,
    answer: impl Fn(&Search) -> Result<SearchResults, Reject>,
) -> Result<SearchResults, Reject> {
    let mut all = answer(search)?;
    while let Some(after) = all.next.take() {
        let page = answer(&Search { after: Some(after.clone()), ..search.clone() })?;
        assert_ne!(page.next, Some(after), "the search does not come forward");
        all.messages.extend(page.messages);
        all.next = page.next;
    }
    Ok(all)
}

fn places(found: SearchResults) -> Vec<MessagePlace> {
    let messages = found.messages.into_iter();
    messages
        .map(|(conversation, message)| MessagePlace {
            at: message.at,
            conversation,
            seq: message.seq,
        })
        .collect()
}

#[expect(clippy::disallowed_methods, reason = "a test that fails must end")]
pub(crate) fn until(what: &str, is_true: impl Fn() -> bool) {
    let began_at = Instant::now();
    while !is_true() {
        assert!(began_at.elapsed() < WITHIN, "waited in vain for {what}");
        std::thread::yield_now();
    }
}

pub(crate) fn user(name: &str) -> UserId {
    name.parse().unwrap()
}

pub(crate) fn conversation(id: &str) -> ConversationId {
    id.parse().unwrap()
}

pub(crate) fn text(words: &str) -> Content {
    Content::Text { text: words.to_owned() }
}

pub(crate) fn search(by: &str, words: &str) -> Search {
    let words = words.to_owned();
    Search {
        user: user(by),
        words,
        conversation: None,
        community: None,
        sender: None,
        after: None,
        limit: 100,
    }
}

pub(crate) fn on_group(id: &str, action: GroupAction) -> ChatAction {
    ChatAction::Group { group: id.parse().unwrap(), action }
}

pub(crate) fn on_message(to: &str, seq: Sequence, action: MessageAction) -> ChatAction {
    ChatAction::Message { conversation: conversation(to), seq, action }
}

pub(crate) fn recall(to: &str, seq: Sequence) -> ChatAction {
    on_message(to, seq, MessageAction::Withdraw { how: RemovalReason::Recalled })
}

pub(crate) fn edit(to: &str, seq: Sequence, words: &str) -> ChatAction {
    on_message(to, seq, MessageAction::Edit { content: Box::new(text(words)) })
}

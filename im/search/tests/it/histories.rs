//! Seeded random histories, in which the index must find what a scan finds.

use std::time::Duration;

use im_search::ERASE_WITHIN;
use proto::{
    im::{Sequence, account::Settings},
    time::LogTime,
};
use rand::{RngExt, SeedableRng, rngs::StdRng};
use state_chat::model::{
    ChatAction, MessageOptions,
    command::{ConversationAction, GroupAction, ImportedMessage, MessageAction},
    query::Search,
};

use crate::node::{
    Node, USERS, conversation, edit, on_group, on_message, recall, search, text, user,
};

const GROUPS: [&str; 2] = ["one", "two"];
const CONVERSATIONS: [&str; 5] = ["c:ada:bob", "c:ada:cyd", "c:bob:dan", "g:one", "g:two"];
const WORDS: [&str; 13] = [
    "to",
    "mill",
    "Millstone",
    "stone",
    "Straße",
    "café",
    "cafe",
    "北京",
    "東京タワー",
    "京都",
    "한국어",
    "👍",
    "a",
];
const ROUNDS: usize = 30;

struct History(StdRng);

impl History {
    fn pick<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.0.random_range(0..all.len())]
    }

    fn sentence(&mut self) -> String {
        let words: Vec<_> = (0..self.0.random_range(1..4)).map(|_| self.pick(&WORDS)).collect();
        words.join(self.pick(&[" ", " ", ""]))
    }

    /// Some commands that become visible together. Many are refused.
    fn commands(&mut self, node: &mut Node) {
        for _ in 0..self.0.random_range(1..30) {
            node.now.0 += self.pick(&[0, 0, 1, 700]);
            let by = self.pick(&USERS);
            let (by, action) = match self.0.random_range(0..20) {
                0..8 => (Some(by), self.send(node)),
                8..14 => (Some(by), self.change()),
                14..17 => (Some(by), self.membership(node)),
                _ => (None, self.upkeep(node)),
            };
            let _refused = node.apply(by, action);
        }
        node.make_visible();
    }

    fn seq(&mut self) -> Sequence {
        let end = self.pick(&[4, 10, 30]);
        Sequence(self.0.random_range(1..end))
    }

    fn send(&mut self, node: &mut Node) -> ChatAction {
        let mut send = node.message(self.pick(&CONVERSATIONS), text(&self.sentence()));
        match self.0.random_range(0..8) {
            0 => send.options.ttl = Some(Duration::from_secs(10)),
            1 => send.options.thread = Some(self.seq()),
            2 => return ChatAction::Schedule { send, at: LogTime(node.now.0 + 10_000) },
            _ => {}
        }
        ChatAction::Send(send)
    }

    fn change(&mut self) -> ChatAction {
        let to = self.pick(&CONVERSATIONS);
        let seq = self.seq();
        let own = |action| ChatAction::Conversation { conversation: conversation(to), action };
        match self.0.random_range(0..30) {
            0..14 => edit(to, seq, &self.sentence()),
            14..20 => recall(to, seq),
            20..26 => on_message(to, seq, MessageAction::React { reaction: "x".into(), on: true }),
            26..29 => own(ConversationAction::HideMessages { seqs: [seq].into() }),
            _ => own(ConversationAction::Clear),
        }
    }

    fn membership(&mut self, node: &mut Node) -> ChatAction {
        let group = self.pick(&GROUPS);
        let other = self.pick(&USERS);
        match self.0.random_range(0..8) {
            0..3 => node.new_group(group, &[other]),
            3..7 => on_group(group, GroupAction::Invite { users: [user(other)].into() }),
            _ => on_group(group, GroupAction::Leave),
        }
    }

    fn upkeep(&mut self, node: &mut Node) -> ChatAction {
        match self.0.random_range(0..20) {
            0 => on_group(self.pick(&GROUPS), GroupAction::Dismiss),
            1 => {
                let retention = self.pick(&[None, Some(Duration::from_secs(40))]);
                ChatAction::Configure(Settings { retention, ..Settings::default() })
            }
            2..8 => {
                let message = ImportedMessage {
                    sender: user(self.pick(&USERS)),
                    key: node.key(),
                    at: LogTime(node.now.0 - self.0.random_range(0..2_000)),
                    content: text(&self.sentence()),
                    options: MessageOptions::default(),
                };
                let conversation = conversation(self.pick(&CONVERSATIONS));
                ChatAction::ImportMessages { conversation, messages: vec![message] }
            }
            _ => ChatAction::Expire { rows: self.pick(&[3, 1_000]) },
        }
    }

    /// A search for any part of a sentence.
    fn search(&mut self) -> Search {
        let sentence = self.sentence();
        let start = self.0.random_range(0..sentence.chars().count());
        let words: String = sentence.chars().skip(start).take(self.0.random_range(1..7)).collect();
        Search {
            conversation: self.0.random_bool(0.2).then(|| conversation(self.pick(&CONVERSATIONS))),
            sender: self.0.random_bool(0.2).then(|| user(self.pick(&USERS))),
            limit: self.pick(&[1, 3, 100]),
            ..search(self.pick(&USERS), &words)
        }
    }

    fn round(&mut self, node: &mut Node) {
        match self.0.random_range(0..10) {
            0 => node.install_snapshot(|node| self.commands(node)),
            1 | 2 => {
                node.stop();
                self.commands(node);
                node.erase_within = self.pick(&[Duration::ZERO, ERASE_WITHIN]);
                node.restart_without_waiting();
            }
            _ => {}
        }
        // These race with the indexer.
        self.commands(node);
    }
}

#[test]
fn the_index_finds_what_a_scan_finds() {
    let seeds = if std::env::var_os("THOROUGH").is_some() { 200 } else { 2 };
    for seed in 0..seeds {
        // Shown if the test fails.
        println!("seed {seed}");
        let mut history = History(StdRng::seed_from_u64(seed));
        let mut node = Node::started();

        let mut found = 0;
        for _ in 0..ROUNDS {
            history.round(&mut node);
            found += node.compare(&history.search());

            node.wait_until_complete();
            found += (0..15).map(|_| node.compare(&history.search())).sum::<usize>();
        }
        assert!(found > 50, "only {found} messages were found");
    }
}

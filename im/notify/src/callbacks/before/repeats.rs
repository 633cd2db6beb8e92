//! Messages that are sent again, about which the back end is not asked again.

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
    time::Duration,
};

use aws_lc_rs::digest::{SHA256, digest};
use cluster_log::LogClient;
use proto::{error::NodeError, store::Batch};
use state_chat::model::{Actor, ChatAction, ChatCommand, ChatReply, Content, command::Send};
use tokio::{sync::OnceCell, time::Instant};

/// Most verdicts that are remembered. An older one is forgotten, and asked for again.
const VERDICTS_MAX: usize = 4_096;
/// How long a verdict holds.
const VERDICT_FOR: Duration = Duration::from_secs(60);

/// The rewritten action, if it was rewritten, or the refusal.
pub(super) type Verdict = Result<Option<ChatAction>, NodeError>;

/// Verdicts on messages that are not stored: under review, on their way to the log, or refused.
#[derive(Default)]
pub(super) struct Verdicts {
    by_digest: HashMap<Vec<u8>, Arc<OnceCell<Verdict>>>,
    by_age: VecDeque<(Instant, Vec<u8>)>,
}

impl Verdicts {
    /// The place of the verdict on the message with this [`digest_of`].
    pub(super) fn slot(&mut self, now: Instant, digest: Vec<u8>) -> Arc<OnceCell<Verdict>> {
        while let Some((since, oldest)) = self.by_age.front()
            && (*since + VERDICT_FOR <= now || self.by_age.len() >= VERDICTS_MAX)
        {
            self.by_digest.remove(oldest);
            self.by_age.pop_front();
        }
        let slot = self.by_digest.entry(digest).or_insert_with_key(|digest| {
            self.by_age.push_back((now, digest.clone()));
            Arc::default()
        });
        Arc::clone(slot)
    }
}

/// Covers the content too: a verdict must not pass another text under the same `cmid`.
pub(super) fn digest_of(actor: &Actor, send: &Send) -> Vec<u8> {
    let sender = match actor {
        Actor::User { user, .. } => (Some(user), false),
        Actor::Backend { user } => (user.as_ref(), true),
    };
    digest(&SHA256, &serde_json::to_vec(&(sender, send)).unwrap_or_default()).as_ref().to_vec()
}

/// If a message with the same `cmid` is stored: a command that gets its reply. That has no content,
/// so nothing unreviewed is stored should the `cmid` be forgotten meanwhile.
pub(super) async fn repetition(log: &LogClient, actor: &Actor, send: &Send) -> Option<ChatCommand> {
    let empty = Send {
        conversation: send.conversation.clone(),
        key: send.key,
        content: Content::Text { text: String::new() },
        options: Default::default(),
    };
    let command = ChatCommand { actor: actor.clone(), action: ChatAction::Send(Box::new(empty)) };
    let now = log.log_time();
    let level = log.level();
    let stored = log.read(move |rows| {
        let output =
            state_chat::apply_at_level(rows, now, level, &command, &mut Batch::new()).ok()?;
        matches!(output.reply, ChatReply::Sent { duplicate: true, .. }).then_some(command)
    });
    stored.await.ok()?
}

#[cfg(test)]
mod tests {
    use super::{Arc, Instant, VERDICT_FOR, VERDICTS_MAX, Verdicts};

    #[test]
    fn verdicts_are_shared_and_bounded_by_age_and_count() {
        let (mut verdicts, now) = (Verdicts::default(), Instant::now());
        let first = verdicts.slot(now, vec![1]);
        assert!(Arc::ptr_eq(&first, &verdicts.slot(now, vec![1])));
        assert!(!Arc::ptr_eq(&first, &verdicts.slot(now + VERDICT_FOR, vec![1])));
        (0..2 * VERDICTS_MAX)
            .for_each(|n| drop(verdicts.slot(now + VERDICT_FOR, n.to_be_bytes().into())));
        assert_eq!((verdicts.by_digest.len(), verdicts.by_age.len()), (VERDICTS_MAX, VERDICTS_MAX));
    }
}

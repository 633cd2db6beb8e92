//! Where the commands of an import go: into the log, or for a dry run into memory.

use cluster_http::{Error, Reach};
use proto::store::Batch;
use state_chat::model::{ChatAction, ChatCommand, ChatReply, event::ImportResult};

use crate::{Chat, applications::require_all, rest::ChatCaller};

/// Rows in one command: short enough that those who chat meanwhile do not wait for it.
pub(super) const STEP: usize = 100;

/// Runs the commands of one request.
pub(crate) struct Importer<'a> {
    pub(crate) chat: &'a Chat,
    pub(super) reach: Reach,
    /// In a dry run, what its commands would have written so far.
    rehearsed: Option<Batch>,
}

impl<'a> Importer<'a> {
    pub(crate) fn new(chat: &'a Chat, caller: &ChatCaller) -> Self {
        Self { chat, reach: caller.reach.clone(), rehearsed: None }
    }

    /// Applies the same rules to this node's rows, and keeps the changes to itself.
    pub(super) fn dry_run(chat: &'a Chat, caller: &ChatCaller) -> Self {
        Self { rehearsed: Some(Batch::new()), ..Self::new(chat, caller) }
    }

    /// Imports valid rows, with one command per batch.
    pub(crate) async fn in_batches<T>(
        &mut self,
        rows: Vec<T>,
        action: impl Fn(Vec<T>) -> ChatAction,
    ) -> Result<Vec<ImportResult>, Error> {
        let mut results = Vec::with_capacity(rows.len());
        let mut left = rows.into_iter().peekable();
        let mut commands = Vec::new();
        while left.peek().is_some() {
            let batch: Vec<T> = left.by_ref().take(STEP).collect();
            let count = batch.len();
            let command = ChatCommand { actor: Chat::by_backend(None), action: action(batch) };
            require_all(&self.reach, |visit| command.action.visit_names(visit))?;
            self.chat.check_new_members(&command.action)?;
            commands.push((command, count));
        }

        for (command, count) in commands {
            let ChatReply::Imported(done) = self.run(command, count).await? else {
                return Err(Error::Internal);
            };
            results.extend(done);
        }
        Ok(results)
    }

    async fn run(&mut self, command: ChatCommand, rows: usize) -> Result<ChatReply, Error> {
        let Some(mut batch) = self.rehearsed.as_mut().map(std::mem::take) else {
            return self.chat.change(command).await;
        };

        let log = &self.chat.shared.log;
        let now = log.log_time();
        let level = log.level();
        let rehearsal = log.read(move |view| {
            let output = state_chat::apply_at_level(view, now, level, &command, &mut batch);
            (output, batch)
        });
        let (output, batch) = rehearsal.await?;
        self.rehearsed = Some(batch);
        // What would fail a whole request, such as a missing group, is said of each of its rows.
        Ok(output.map_or_else(
            |reject| ChatReply::Imported(vec![ImportResult::Refused(reject); rows]),
            |output| output.reply,
        ))
    }
}

//! Before-callbacks: the node that receives a request asks the back end about it, at most once.
//!
//! Codemap: `question` the body; `address` the call and its failure policy; `breaker`; `answer`;
//! `rewrite` its effect; `repeats` messages that are sent again; `streams` publishers and viewers.

mod address;
mod answer;
mod breaker;
mod question;
mod repeats;
mod rewrite;
mod streams;

use std::sync::{
    Arc,
    atomic::{AtomicU32, Ordering},
};

use im_core::wire::pb;
use im_server::review::{ReviewKind, ReviewSubject};
use parking_lot::Mutex;
use platform_auth::Reloadable;
use proto::{
    application::claimant,
    error::{ErrorCode, NodeError},
};
use state_chat::{
    callbacks::application_of,
    model::{ChatAction, ChatCommand},
};
use tokio::time::Instant;

pub use self::answer::{Answer, Changes};
use self::{
    address::{Address, Outcome},
    repeats::{Verdict, Verdicts},
};
use crate::callbacks::{
    client::{Client, Request, fresh_id},
    config::BeforeAddress,
    wire::Wire,
};

/// This node's before-callbacks.
pub(crate) struct Before {
    client: Arc<Client>,
    wire: Wire,
    addresses: Reloadable<Vec<Arc<Address>>>,
    /// The kinds of all addresses as [`bit`]s, which every message reads.
    kinds: AtomicU32,
    verdicts: Mutex<Verdicts>,
}

impl Before {
    pub(crate) fn new(client: Arc<Client>, wire: Wire) -> Self {
        Outcome::ALL.iter().for_each(|outcome| outcome.counter().increment(0));
        let addresses = Reloadable::default();
        Self { client, wire, addresses, kinds: AtomicU32::new(0), verdicts: Mutex::default() }
    }

    /// Replaces the addresses. Unchanged ones keep their breakers and counts.
    pub(crate) fn configure(&self, configs: Vec<BeforeAddress>) {
        let kinds = configs.iter().flat_map(|one| &one.kinds).fold(0, |all, kind| all | bit(*kind));
        let address = |config| {
            self.find(|old| *old == config).unwrap_or_else(|| Arc::new(Address::new(config)))
        };
        self.addresses.set(configs.into_iter().map(address).collect());
        self.kinds.store(kinds, Ordering::Release);
    }

    pub(crate) fn reviews(&self, kind: ReviewKind) -> bool {
        self.kinds.load(Ordering::Acquire) & bit(kind) != 0
    }

    pub(crate) async fn review(
        &self,
        subject: ReviewSubject<'_>,
        context: &str,
    ) -> Result<(), NodeError> {
        match subject {
            ReviewSubject::Command(command) => self.review_command(command, context).await,
            other => self.ask(other, context).await,
        }
    }

    /// Sends a test; `None`: this node has no such address.
    pub(crate) async fn test(&self, name: &str, request: Request) -> Option<pb::CallbackCall> {
        Some(self.find(|config| config.name == name)?.test(&self.client, request).await)
    }

    pub(crate) fn status(&self) -> Vec<pb::CallbackBefore> {
        let node = self.client.log.node().0.into();
        self.addresses.get().iter().map(|address| address.status(node)).collect()
    }

    async fn review_command(
        &self,
        command: &mut ChatCommand,
        context: &str,
    ) -> Result<(), NodeError> {
        let ChatAction::Send(send) = &command.action else {
            return self.ask(ReviewSubject::Command(command), context).await;
        };
        if let Some(repetition) = repeats::repetition(&self.client.log, &command.actor, send).await
        {
            *command = repetition;
            return Ok(());
        }
        let digest = repeats::digest_of(&command.actor, send);
        let slot = self.verdicts.lock().slot(Instant::now(), digest);
        let verdict = slot.get_or_try_init(|| self.verdict(command, context)).await?;
        if let Some(rewritten) = verdict.clone()? {
            command.action = rewritten;
        }
        Ok(())
    }

    /// Fails if there is none, and a repetition is to ask again.
    async fn verdict(&self, original: &ChatCommand, context: &str) -> Result<Verdict, NodeError> {
        let mut command = original.clone();
        match self.ask(ReviewSubject::Command(&mut command), context).await {
            Ok(()) => Ok(Ok((command != *original).then_some(command.action))),
            Err(refusal) if refusal.code == ErrorCode::CallbackRefused => Ok(Err(refusal)),
            Err(unavailable) => Err(unavailable),
        }
    }

    async fn ask(&self, mut subject: ReviewSubject<'_>, context: &str) -> Result<(), NodeError> {
        let Some(kind) = subject.kind() else { return Ok(()) };
        for address in self.addresses_for(kind, subject.name()) {
            let fields = question::fields(&subject, context, &self.wire);
            let request =
                Request { id: fresh_id(), event: format!("before_{}", kind.name()), fields };
            let apply = |changes| rewrite::apply(&mut subject, changes, &self.wire);
            address.review(&self.client, request, Answer::parse, apply).await?;
        }
        Ok(())
    }

    /// The address of the application that owns `name`, and then that of the cluster, which so has
    /// the last word.
    fn addresses_for(&self, kind: ReviewKind, name: &str) -> Vec<Arc<Address>> {
        let of = |owner: Option<&str>| {
            self.find(|config| {
                config.kinds.contains(&kind) && application_of(&config.name) == owner
            })
        };
        claimant(name).and_then(|owner| of(Some(owner))).into_iter().chain(of(None)).collect()
    }

    fn find(&self, is_it: impl Fn(&BeforeAddress) -> bool) -> Option<Arc<Address>> {
        self.addresses.get().iter().find(|address| is_it(&address.config)).cloned()
    }
}

const fn bit(kind: ReviewKind) -> u32 {
    1 << kind as u32
}

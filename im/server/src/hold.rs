//! A request's way to the node through its review. Each is a task of its own, so reviews overlap,
//! and a socket that closes meanwhile loses no message.

use std::sync::Arc;

use cluster_http::{Error, Provenance};
use im_core::{
    requests::{RequestError, output},
    resume_buffer::ResumeBuffer,
    wire::pb::server_frame::Body,
};
use proto::{
    error::NodeError,
    im::{DeviceId, Profile, UserId},
};
use state_chat::{
    ChatRows,
    callbacks::{self, Callbacks},
    model::{
        Actor, ChatCommand, ChatReply,
        command::{Guard, RequestKey},
    },
};
use tokio::{sync::oneshot, time::Instant};

use crate::{
    chat::{Chat, PendingReply},
    review::{
        LiveMessage, ReviewKind, ReviewOptions, ReviewSubject, Reviewer, SignUp, Upload,
        order::{ReviewLane, ReviewTurn},
    },
};

/// Most requests that a node holds back.
const HELD_MAX: usize = 16_384;

impl Chat {
    /// The reviewer, if it reviews a kind.
    #[must_use]
    pub fn reviewer_of(&self, kind: ReviewKind) -> Option<&Arc<dyn Reviewer>> {
        self.reviewer.get().filter(|reviewer| reviewer.reviews(kind))
    }

    /// Installs the reviewer of chat and calls. Only the first one counts.
    pub fn set_reviewer(&self, reviewer: Arc<dyn Reviewer>) {
        self.reviewer.get_or_init(|| reviewer);
    }

    /// Asks the back end about a complete upload, before its link works. Returns the name to store
    /// it under. Without a callback of the kind `file` it returns at once.
    ///
    /// # Errors
    /// `CallbackRefused` is final. Other errors have a time to retry after.
    pub async fn review_upload(&self, mut upload: Upload) -> Result<String, Error> {
        self.review(ReviewSubject::Upload(&mut upload), "").await?;
        Ok(upload.name)
    }

    /// Asks the back end about an account before it is created. Returns the profile to give it.
    /// Without a callback of the kind `account` it returns at once.
    ///
    /// # Errors
    /// `CallbackRefused` is final. Other errors have a time to retry after.
    pub async fn review_sign_up(&self, mut sign_up: SignUp) -> Result<Profile, Error> {
        // These come by SMS or OIDC, which belong to no application.
        if self.application_allows_sign_up(sign_up.user.as_str()).is_some() {
            return Err(Error::SignUpClosed);
        }
        self.review(ReviewSubject::SignUp(&mut sign_up), "").await?;

        self.check_files_of_sign_up(&sign_up)?;
        Ok(sign_up.profile)
    }

    pub(crate) async fn review(
        &self,
        subject: ReviewSubject<'_>,
        context: &str,
    ) -> Result<(), NodeError> {
        match subject.kind().and_then(|kind| self.reviewer_of(kind)) {
            Some(reviewer) => reviewer.review(subject, context).await,
            None => Ok(()),
        }
    }

    pub(crate) fn note_presence(&self, user: &UserId, device: &DeviceId, is_online: bool) {
        if let Some(reviewer) = self.reviewer.get() {
            reviewer.note_presence(user, device, is_online);
        }
    }

    /// Whether a message may have to wait, for its own review or behind another request's.
    pub(crate) fn may_hold_messages(&self) -> bool {
        self.order.held() > 0 || self.reviewer_of(ReviewKind::Message).is_some()
    }

    /// As [`Self::start_command`], for a client's request. It returns without waiting for a review.
    pub(crate) async fn start_reviewed(
        &self,
        mut command: ChatCommand,
        options: ReviewOptions,
    ) -> Result<PendingReply, Error> {
        let (guard, action) = command.action.split_guard();
        command.action = action;

        let kind = ReviewKind::of(&command.action).filter(|_| !options.is_skipped);
        let is_reviewed = kind.is_some_and(|kind| self.reviewer_of(kind).is_some());
        if !is_reviewed && options.context.is_empty() && !self.order.is_busy_for(&command) {
            command.action = command.action.with_guard(guard);
            return self.start_command_for(options.provenance, command).await;
        }

        // The back end is not asked about what would be refused afterwards.
        self.admit(&command)?;
        let (chat, turn) = (self.clone(), self.hold(ReviewLane::of(&command))?);
        let (back, reply) = oneshot::channel();
        let parent = platform_telemetry::traces::Parent::current();
        tokio::spawn(parent.scope(async move {
            let reply = chat.review_and_submit(command, guard, options, turn).await;
            // The caller may be gone.
            let _ = back.send(reply.map_err(request_error));
        }));
        Ok(PendingReply::Change(reply))
    }

    /// As [`Self::change`], for a client's request.
    pub(crate) async fn change_reviewed(
        &self,
        command: ChatCommand,
        options: ReviewOptions,
    ) -> Result<ChatReply, Error> {
        self.wait_for_reply(self.start_reviewed(command, options).await?).await
    }

    /// Sends a session's message to a live chat after its review. The answer goes into the resume
    /// buffer.
    pub(crate) fn send_live_reviewed(
        &self,
        session: &Arc<ResumeBuffer>,
        rid: u32,
        mut live: LiveMessage,
    ) -> Result<(), Error> {
        self.live(|chats| chats.prepare(session.id, &live.room, &mut live.message))?;
        let (chat, session, socket) = (self.clone(), Arc::clone(session), session.socket());
        let mut turn = self.hold(ReviewLane::Live(session.id))?;
        tokio::spawn(async move {
            let verdict = chat.review(ReviewSubject::LiveMessage(&mut live), "").await;
            turn.wait().await;
            // A later socket restarts its request ids, and has left the live chats.
            if session.socket() != socket {
                return;
            }
            let (from, LiveMessage { room, message }) = ((session.id, rid), live);
            let send =
                |()| Ok(chat.live(|chats| chats.send(Instant::now(), from, &room, message))?);
            if let Err(error) = verdict.map_err(Error::from).and_then(send) {
                session.answer(rid, Body::Error(output::error(&error)));
            }
        });
        Ok(())
    }

    fn hold(&self, lane: ReviewLane) -> Result<ReviewTurn, Error> {
        if self.order.held() >= HELD_MAX {
            metrics::counter!("stoa_im_requests_refused_total").increment(1);
            return Err(Error::Overloaded);
        }
        Ok(self.order.join(lane))
    }

    async fn review_and_submit(
        &self,
        mut command: ChatCommand,
        guard: Guard,
        options: ReviewOptions,
        mut turn: ReviewTurn,
    ) -> Result<ChatReply, Error> {
        // The back end could refuse the repetition of what it has allowed, such as one more group.
        let first_reply = self.first_reply(&command.actor, guard.key).await;
        if let Some(reply) = first_reply.transpose() {
            turn.wait().await;
            return reply;
        }

        let ReviewOptions { is_skipped, context, provenance } = options;
        let verdict = if is_skipped {
            Ok(())
        } else {
            self.review(ReviewSubject::Command(&mut command), &context).await
        };
        turn.wait().await;
        verdict?;
        command.action = command.action.with_guard(guard);
        if self.is_reported(&context) {
            return self.submit_with_context(&provenance, command, context).await;
        }
        let pending = self.start_command_for(provenance, command).await?;
        drop(turn);
        self.wait_for_reply(pending).await
    }

    /// The reply that a request got, if it has a key and has taken effect already.
    async fn first_reply(
        &self,
        actor: &Actor,
        key: Option<RequestKey>,
    ) -> Result<Option<ChatReply>, Error> {
        let (Actor::User { user, .. } | Actor::Backend { user: Some(user) }, Some(key)) =
            (actor, key)
        else {
            return Ok(None);
        };

        let user = user.clone();
        self.catch_up().await?;
        Ok(self.shared.log.read(move |rows| ChatRows(rows).first_reply(&user, key)).await?)
    }

    /// As [`Self::change`], with a text for the after-callbacks that the command causes.
    pub(crate) async fn change_with_context(
        &self,
        command: ChatCommand,
        context: String,
    ) -> Result<ChatReply, Error> {
        if !self.is_reported(&context) {
            return self.change(command).await;
        }
        self.submit_with_context(&Provenance::default(), command, context).await
    }

    async fn submit_with_context(
        &self,
        provenance: &Provenance,
        command: ChatCommand,
        context: String,
    ) -> Result<ChatReply, Error> {
        // This way passes no `admit` after the back end has rewritten the command.
        self.check_files_of(&command)?;

        let command =
            callbacks::CallbackCommand::WithContext { command: Box::new(command), context };
        let patience = self.shared.limits.answer_after_max;
        let log = &self.shared.log;
        let submitted = async {
            if provenance.is_empty() {
                return log.submit_screened_if_large::<Callbacks>(&command).await;
            }
            log.submit_screened_for::<Callbacks>(provenance, &command).await
        };
        Ok(tokio::time::timeout(patience, submitted).await.map_err(|_| Error::OutcomeUnknown)??)
    }

    /// Whether an after-callback may carry a context.
    fn is_reported(&self, context: &str) -> bool {
        !context.is_empty() && !self.shared.log.state().callbacks.all().is_empty()
    }
}

fn request_error(error: Error) -> RequestError {
    match error {
        Error::Rejected(reject) => RequestError::Rejected(reject),
        Error::OutcomeUnknown => RequestError::Unknown,
        other => {
            let retry = other.retry();
            RequestError::Refusal(NodeError { retry, ..NodeError::new(other.code(), other) })
        }
    }
}

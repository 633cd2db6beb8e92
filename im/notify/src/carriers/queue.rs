//! Decides which part leaves when, for every protocol.
//!
//! A text has one part under way at a time, and a number one text, so nothing overtakes when a
//! carrier throttles; the window fills with texts for other numbers. Times count from the link's
//! start.

use std::{collections::VecDeque, time::Duration};

use crate::carriers::{CarrierConfig, Fault, Outcome, Submission};

/// Texts that wait on one link. Further ones are [`Outcome::NotSent`].
pub const QUEUE_MAX: usize = 1024;
/// How long throttling stops the whole link.
const THROTTLE_PAUSE: Duration = Duration::from_secs(1);
/// How long the next part of a text may wait: enough to bind again.
const NEXT_PART_WITHIN: Duration = Duration::from_secs(30);
/// How far a late timer may catch up. The spacing allows for it, so no second exceeds the rate.
const CATCH_UP: Duration = Duration::from_millis(10);

pub(crate) const FULL: &str = "the link's queue is full";
pub(crate) const CLOSED: &str = "the link is closed";
const WAITED: &str = "waited too long for the link";

/// Names a submission within its link.
pub(crate) type Ticket = u64;

/// One request to a carrier.
#[derive(Clone, Debug)]
pub(crate) struct Part<P> {
    pub(crate) request: P,
    /// The parts that it counts for: more than one if the carrier does the splitting.
    pub(crate) cost: usize,
}

/// What became of one part.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    Accepted { id: String },
    Throttled { cause: String },
    Refused { fault: Fault, cause: String },
    NotSent { cause: String },
    Missing { cause: String },
}

struct Text<P> {
    ticket: Ticket,
    to: String,
    /// Those not yet accepted; never empty.
    parts: VecDeque<Part<P>>,
    ids: Vec<String>,
    expires_at: Duration,
    throttled_by: Option<String>,
    is_under_way: bool,
}

pub(crate) struct Queue<P> {
    window: usize,
    spacing: Duration,
    waiting: VecDeque<Text<P>>,
    /// At most `window`, each for another number.
    active: Vec<Text<P>>,
    sends_at: Duration,
    /// No text expires earlier.
    expires_at: Duration,
    outcomes: VecDeque<(Ticket, Outcome)>,
}

impl<P: Clone> Queue<P> {
    pub(crate) fn new(config: &CarrierConfig) -> Self {
        Self {
            window: config.window.into(),
            spacing: (Duration::from_secs(1) + CATCH_UP) / config.rate.max(1),
            waiting: VecDeque::new(),
            active: Vec::new(),
            sends_at: Duration::ZERO,
            expires_at: Duration::MAX,
            outcomes: VecDeque::new(),
        }
    }

    /// Takes a text with its parts, or with the reason why the protocol cannot carry it.
    pub(crate) fn push(
        &mut self,
        now: Duration,
        ticket: Ticket,
        submission: &Submission,
        parts: Result<Vec<Part<P>>, String>,
    ) {
        let digits = submission.digits();
        let is_number =
            (3..=15).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit());
        let refusal = match parts {
            _ if !is_number => {
                Outcome::Refused { fault: Fault::Number, cause: "the number is not E.164".into() }
            }
            Err(cause) => Outcome::Refused { fault: Fault::Carrier, cause },
            Ok(_) if self.waiting.len() >= QUEUE_MAX => Outcome::NotSent { cause: FULL.into() },
            Ok(parts) => {
                let expires_at = now.saturating_add(submission.patience);
                self.expires_at = self.expires_at.min(expires_at);
                return self.waiting.push_back(Text {
                    ticket,
                    to: digits.to_owned(),
                    parts: parts.into(),
                    ids: Vec::new(),
                    expires_at,
                    throttled_by: None,
                    is_under_way: false,
                });
            }
        };
        self.outcomes.push_back((ticket, refusal));
    }

    /// The next part that may leave. Each needs one [`Queue::handle_answer`].
    pub(crate) fn poll_part(&mut self, now: Duration) -> Option<(Ticket, P)> {
        if now < self.sends_at {
            return None;
        }
        if self.active.iter().all(|text| text.is_under_way) {
            let text = self.waiting.remove(self.next_waiting()?)?;
            self.active.push(text);
        }
        let text = self.active.iter_mut().find(|text| !text.is_under_way)?;
        let part = text.parts.front()?;
        text.is_under_way = true;
        let pause = self.spacing.saturating_mul(part.cost.try_into().unwrap_or(u32::MAX));
        self.sends_at = self.sends_at.max(now.saturating_sub(CATCH_UP)) + pause;
        Some((text.ticket, part.request.clone()))
    }

    fn next_waiting(&self) -> Option<usize> {
        if self.active.len() >= self.window {
            return None;
        }
        self.waiting.iter().position(|text| self.active.iter().all(|other| other.to != text.to))
    }

    pub(crate) fn handle_answer(&mut self, now: Duration, ticket: Ticket, answer: Answer) {
        let Some(text) = self.active.iter_mut().find(|text| text.ticket == ticket) else { return };
        if matches!(answer, Answer::Throttled { .. }) {
            self.sends_at = self.sends_at.max(now + THROTTLE_PAUSE);
        }
        match text.on_answer(now, answer) {
            Some(outcome) => {
                self.active.retain(|text| text.ticket != ticket);
                self.outcomes.push_back((ticket, outcome));
            }
            None => self.expires_at = self.expires_at.min(text.expires_at),
        }
    }

    /// Gives back the texts that have waited too long.
    pub(crate) fn expire(&mut self, now: Duration) {
        if now < self.expires_at {
            return;
        }
        self.give_back(|text| {
            (text.expires_at <= now).then(|| text.throttled_by.as_deref().unwrap_or(WAITED).into())
        });
        let idle = self.waiting.iter().chain(&self.active).filter(|text| !text.is_under_way);
        self.expires_at = idle.map(|text| text.expires_at).min().unwrap_or(Duration::MAX);
    }

    /// Gives back the texts of which no part has been accepted.
    pub(crate) fn give_back_unstarted(&mut self, cause: &str) {
        self.give_back(|text| text.ids.is_empty().then(|| cause.to_owned()));
    }

    /// Gives back every text that has no part under way.
    pub(crate) fn give_back_all(&mut self, cause: &str) {
        self.give_back(|_| Some(cause.to_owned()));
    }

    fn give_back(&mut self, cause: impl Fn(&Text<P>) -> Option<String>) {
        let mut stays = |text: &Text<P>| {
            let Some(cause) = cause(text).filter(|_| !text.is_under_way) else { return true };
            self.outcomes.push_back((text.ticket, Outcome::NotSent { cause }));
            false
        };
        self.active.retain(&mut stays);
        self.waiting.retain(stays);
    }

    pub(crate) fn poll_outcome(&mut self) -> Option<(Ticket, Outcome)> {
        self.outcomes.pop_front()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.active.is_empty() && self.waiting.is_empty()
    }

    /// When there is something to do without an input; [`Duration::MAX`] for never.
    pub(crate) fn wakes_at(&self, can_send: bool) -> Duration {
        let has_part =
            || self.active.iter().any(|text| !text.is_under_way) || self.next_waiting().is_some();
        if can_send && has_part() { self.sends_at.min(self.expires_at) } else { self.expires_at }
    }
}

impl<P> Text<P> {
    /// The outcome, if this answer settles the text.
    fn on_answer(&mut self, now: Duration, answer: Answer) -> Option<Outcome> {
        self.is_under_way = false;
        let is_last = self.parts.len() <= 1;
        match answer {
            Answer::Accepted { id } => {
                self.parts.pop_front();
                self.ids.push(id);
                self.expires_at = self.expires_at.max(now + NEXT_PART_WITHIN);
                is_last.then(|| Outcome::Accepted { ids: std::mem::take(&mut self.ids) })
            }
            Answer::Throttled { cause } => {
                self.throttled_by = Some(cause);
                None
            }
            Answer::Refused { fault, cause } => Some(Outcome::Refused { fault, cause }),
            Answer::Missing { cause } if is_last => {
                Some(Outcome::Unknown { ids: std::mem::take(&mut self.ids), cause })
            }
            // Without its last part the text cannot be put together, whatever became of this one.
            Answer::Missing { cause } | Answer::NotSent { cause } => {
                Some(Outcome::NotSent { cause })
            }
        }
    }
}

//! The state machine of a page recording while a node runs it. Pure: time is an argument.
//!
//! ```text
//! starting -> loading -> ready -> recording <-> paused
//!     ^---- the browser died ---------+            any state -> ending
//! ```

#[cfg(test)]
mod tests;

use std::time::Duration;

use media_model::{Fault, FaultKind};
use serde::{Deserialize, Serialize};

use crate::pages::{PageAction, PageState};

/// The time that the browser has to start, and the encoder to deliver a frame.
const PROGRAMS_WITHIN: Duration = Duration::from_secs(90);
/// So many restarts in a row end the recording.
const RESTARTS_MAX: u32 = 5;
/// Restarts that are further apart are not in a row.
const HEALTHY_AFTER: Duration = Duration::from_secs(120);

/// What the caller and the page want. It outlives browsers and nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Wish {
    /// Nothing, until the page's start signal.
    AwaitSignal,
    #[default]
    Record,
    Pause,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    pub(crate) load: Duration,
    pub(crate) pause: Duration,
    pub(crate) recorded: Duration,
}

/// What happens to a recording.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Input {
    /// A window has begun to load the page.
    Navigating,
    Loaded,
    LoadFailed(String),
    StartSignal,
    EndSignal,
    /// A frame was recorded; this is the duration so far.
    Recorded(Duration),
    Action(PageAction),
    /// The browser or the encoder has exited.
    Crashed(Fault),
    /// Something else makes it impossible to go on.
    Failed(Fault),
    Tick,
}

/// What is to be done, beside following [`Machine::is_capturing`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    RestartBrowser,
    Reload,
    End(Option<Fault>),
}

#[derive(Debug)]
pub(crate) struct Machine {
    limits: Limits,
    state: PageState,
    wish: Wish,
    /// When the state has lasted too long.
    deadline: Duration,
    restarts: u32,
    restarted_at: Duration,
}

impl Machine {
    /// One whose browser starts at the time zero.
    pub(crate) const fn new(limits: Limits, wish: Wish) -> Self {
        let (state, deadline) = (PageState::Starting, PROGRAMS_WITHIN);
        Self { limits, state, wish, deadline, restarts: 0, restarted_at: Duration::ZERO }
    }

    pub(crate) const fn state(&self) -> PageState {
        self.state
    }

    pub(crate) const fn wish(&self) -> Wish {
        self.wish
    }

    /// Whether the encoder is to run.
    pub(crate) fn is_capturing(&self) -> bool {
        self.wish == Wish::Record && matches!(self.state, PageState::Ready | PageState::Recording)
    }

    pub(crate) fn handle(&mut self, now: Duration, input: Input) -> Option<Effect> {
        let is_loading = self.state == PageState::Loading;
        match input {
            _ if self.state.has_ended() => {}
            Input::Navigating if !self.is_loaded() => self.enter(now, PageState::Loading),
            Input::Loaded if is_loading => self.follow_wish(now),
            Input::LoadFailed(cause) if !self.is_loaded() => {
                return self.end(Some(page_failed(format!("the page did not load: {cause}"))));
            }
            // A refresh that fails shows in the video, and can be repeated.
            Input::Navigating | Input::Loaded | Input::LoadFailed(_) => {}
            Input::StartSignal if self.wish == Wish::AwaitSignal || is_loading => {
                if self.wish == Wish::AwaitSignal {
                    self.wish = Wish::Record;
                }
                self.follow_wish(now);
            }
            Input::StartSignal => {}
            Input::Recorded(duration) if duration >= self.limits.recorded => return self.end(None),
            Input::Recorded(_) if self.is_capturing() => self.enter(now, PageState::Recording),
            Input::Recorded(_) => {}
            Input::EndSignal => return self.end(None),
            Input::Action(action) => return self.on_action(now, action),
            Input::Crashed(fault) => return self.on_crash(now, fault),
            Input::Failed(fault) => return self.end(Some(fault)),
            Input::Tick if now >= self.deadline => return self.on_deadline(now),
            Input::Tick => {}
        }
        None
    }

    const fn is_loaded(&self) -> bool {
        !matches!(self.state, PageState::Starting | PageState::Loading)
    }

    fn on_action(&mut self, now: Duration, action: PageAction) -> Option<Effect> {
        let wish = match action {
            PageAction::Stop => return self.end(None),
            PageAction::Refresh if self.state == PageState::Starting => return None,
            PageAction::Refresh => return Some(Effect::Reload),
            PageAction::Pause => Wish::Pause,
            PageAction::Resume => Wish::Record,
        };
        if std::mem::replace(&mut self.wish, wish) != wish && self.is_loaded() {
            self.follow_wish(now);
        }
        None
    }

    /// The page is there.
    fn follow_wish(&mut self, now: Duration) {
        let state = match (self.wish, self.state) {
            (Wish::Pause, _) => PageState::Paused,
            (Wish::Record, PageState::Paused) => PageState::Recording,
            (Wish::Record | Wish::AwaitSignal, _) => PageState::Ready,
        };
        self.enter(now, state);
    }

    fn on_crash(&mut self, now: Duration, fault: Fault) -> Option<Effect> {
        let is_in_a_row = now.saturating_sub(self.restarted_at) < HEALTHY_AFTER;
        self.restarts = if is_in_a_row { self.restarts + 1 } else { 1 };
        self.restarted_at = now;
        if self.restarts > RESTARTS_MAX || !fault.kind.is_transient() {
            return self.end(Some(fault));
        }
        self.enter(now, PageState::Starting);
        Some(Effect::RestartBrowser)
    }

    fn on_deadline(&mut self, now: Duration) -> Option<Effect> {
        let seconds = self.limits.load.as_secs();
        let fault = match self.state {
            PageState::Paused => return self.end(None),
            PageState::Loading => page_failed(format!("the page did not load within {seconds} s")),
            PageState::Ready if self.wish == Wish::AwaitSignal => {
                page_failed(format!("the page did not call startRecord() within {seconds} s"))
            }
            PageState::Ready | PageState::Recording => {
                let fault = Fault::new(FaultKind::WorkerDied, "the encoder delivers no frames");
                return self.on_crash(now, fault);
            }
            PageState::Starting | PageState::Ending | PageState::Done | PageState::Failed => {
                Fault::new(FaultKind::WorkerDied, "the browser did not start in time")
            }
        };
        self.end(Some(fault))
    }

    fn enter(&mut self, now: Duration, state: PageState) {
        let patience = match state {
            PageState::Loading => self.limits.load,
            PageState::Ready if self.wish == Wish::AwaitSignal => self.limits.load,
            PageState::Paused => self.limits.pause,
            _ => PROGRAMS_WITHIN,
        };
        (self.state, self.deadline) = (state, now + patience);
    }

    fn end(&mut self, fault: Option<Fault>) -> Option<Effect> {
        self.state = PageState::Ending;
        Some(Effect::End(fault))
    }
}

fn page_failed(message: String) -> Fault {
    Fault::new(FaultKind::PageFailed, message)
}

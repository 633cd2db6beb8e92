//! What the parts of a node know to be wrong just now. Each such condition becomes a finding of the
//! health, and so reaches the status, the console, the metric and the alerts.
//!
//! A part declares a [`Condition`] beside the code that notices it, and needs no wiring:
//!
//! ```text
//! const CARRIER_DOWN: Condition = Condition::new(
//!     "carrierDown",
//!     "Check its address and its password.",
//!     "/docs/chat/sms-carriers.html#if-it-does-not-work",
//! )
//! .after(MINUTE);
//!
//! CARRIER_DOWN.raise(name, format_args!("The SMS carrier {name} is down: {cause}"));
//! CARRIER_DOWN.clear(name);
//! ```
//!
//! A *subject* tells apart the things that can have a condition, such as carriers. A state whose
//! end the part is sure to notice is [raised](Condition::raise). A failed attempt has
//! [occurred](Condition::occurred), and lapses by itself, because the next attempt may never come.
//!
//! Like metrics, conditions belong to the process, and a restart forgets them.

use std::{cell::RefCell, collections::BTreeMap, fmt::Display, sync::Arc, time::Duration};

use parking_lot::Mutex;
use tokio::time::Instant;

/// The usual time for which something must fail before operators hear of it.
pub const MINUTE: Duration = Duration::from_mins(1);
/// It outlasts the longest pause between two attempts, and the wait of the alert for warnings.
const LAPSES_AFTER: Duration = Duration::from_mins(15);
/// The alert for warnings waits five minutes.
const BRIEF_LAPSES_AFTER: Duration = Duration::from_mins(4);
/// Of one condition. Beyond it, the subject that was heard of longest ago makes room, so the
/// condition itself is never lost.
const SUBJECTS_MAX: usize = 16;
/// A text may quote another server's answer.
const TEXT_CHARS_MAX: usize = 500;

static OF_PROCESS: Board = Board(Mutex::new(BTreeMap::new()));

thread_local! {
    static OF_THREAD: RefCell<Option<Arc<Board>>> = const { RefCell::new(None) };
}

/// A kind of thing that can be wrong.
#[derive(Clone, Copy, Debug)]
pub struct Condition {
    /// A stable name in camel case, which is also a label of the metric.
    pub name: &'static str,
    /// What an operator is to do, in whole sentences.
    pub remedy: &'static str,
    /// The section of the manual, as a node serves it. Tidy follows the link.
    pub manual: &'static str,
    /// Users are not served, or data is at risk.
    pub is_critical: bool,
    patience: Duration,
    lapses_after: Duration,
}

/// The conditions that hold, by name and subject.
#[derive(Debug, Default)]
pub struct Board(Mutex<BTreeMap<&'static str, BTreeMap<String, Entry>>>);

#[derive(Debug)]
struct Entry {
    condition: Condition,
    text: String,
    first_at: Instant,
    last_at: Instant,
    lapses: bool,
}

impl Condition {
    /// A warning that shows at once.
    #[must_use]
    pub const fn new(name: &'static str, remedy: &'static str, manual: &'static str) -> Self {
        let (patience, lapses_after) = (Duration::ZERO, LAPSES_AFTER);
        Self { name, remedy, manual, is_critical: false, patience, lapses_after }
    }

    /// Makes it critical.
    #[must_use]
    pub const fn critical(self) -> Self {
        Self { is_critical: true, ..self }
    }

    /// Shows it only once it has held, or has gone on occurring, for this long.
    #[must_use]
    pub const fn after(self, patience: Duration) -> Self {
        Self { patience, ..self }
    }

    /// Forgets an occurrence before the alert for warnings fires, which then needs them to go on.
    #[must_use]
    pub const fn brief(self) -> Self {
        Self { lapses_after: BRIEF_LAPSES_AFTER, ..self }
    }

    /// Says that this is wrong until it is cleared. `text` names subject and cause, and no secret.
    pub fn raise(&self, subject: &str, text: impl Display) {
        self.post(subject, &text, false);
    }

    /// Says that this has just gone wrong. It is forgotten 15 minutes after the last time, unless
    /// it is [brief](Self::brief).
    pub fn occurred(&self, subject: &str, text: impl Display) {
        self.post(subject, &text, true);
    }

    /// Says that it is right again. This is cheap enough for every success.
    pub fn clear(&self, subject: &str) {
        with_board(&mut |board| {
            if let Some(subjects) = board.0.lock().get_mut(self.name) {
                subjects.remove(subject);
            }
        });
    }

    /// Raises it if there is a `text`, and otherwise clears it.
    pub fn set(&self, subject: &str, text: Option<impl Display>) {
        match text {
            Some(text) => self.raise(subject, text),
            None => self.clear(subject),
        }
    }

    fn post(&self, subject: &str, text: &dyn Display, lapses: bool) {
        let now = Instant::now();
        let text = sentence(text);

        with_board(&mut |board| {
            let mut conditions = board.0.lock();
            let subjects = conditions.entry(self.name).or_default();
            subjects.retain(|_, entry| !entry.has_lapsed(now));
            let first_at = subjects.remove(subject).map_or(now, |entry| entry.first_at);
            make_room(subjects);

            let (condition, text) = (*self, text.clone());
            let entry = Entry { condition, text, first_at, last_at: now, lapses };
            subjects.insert(subject.to_owned(), entry);
        });
    }
}

impl Board {
    /// Has this thread use this board instead of the process's, for a process that runs several
    /// clusters.
    pub fn use_on_this_thread(self: Arc<Self>) {
        OF_THREAD.set(Some(self));
    }
}

impl Entry {
    fn has_lapsed(&self, now: Instant) -> bool {
        self.lapses && now.duration_since(self.last_at) >= self.condition.lapses_after
    }

    fn is_shown(&self, now: Instant) -> bool {
        // One failed attempt does not become lasting by growing old.
        let known_until = if self.lapses { self.last_at } else { now };
        !self.has_lapsed(now)
            && known_until.duration_since(self.first_at) >= self.condition.patience
    }
}

/// The conditions that operators are to hear of now, with the latest text of each subject.
#[must_use]
pub fn current() -> Vec<(Condition, String)> {
    let now = Instant::now();
    let mut current = Vec::new();
    with_board(&mut |board| {
        let conditions = board.0.lock();
        let entries = conditions.values().flat_map(BTreeMap::values);
        let shown = entries.filter(|entry| entry.is_shown(now));
        current.extend(shown.map(|entry| (entry.condition, entry.text.clone())));
    });
    current
}

fn with_board(act: &mut dyn FnMut(&Board)) {
    let own = OF_THREAD.try_with(|own| own.borrow().clone()).ok().flatten();
    act(own.as_deref().unwrap_or(&OF_PROCESS));
}

fn make_room(subjects: &mut BTreeMap<String, Entry>) {
    if subjects.len() >= SUBJECTS_MAX
        && let Some((stalest, _)) = subjects.iter().min_by_key(|(_, entry)| entry.last_at)
    {
        let stalest = stalest.clone();
        subjects.remove(&stalest);
    }
}

/// A text of limited length that ends with one full stop, whether or not its cause has one.
fn sentence(text: &dyn Display) -> String {
    let text: String = text.to_string().chars().take(TEXT_CHARS_MAX).collect();
    format!("{}.", text.trim_end().trim_end_matches('.'))
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    const DOWN: Condition = Condition::new("down", "Mend it.", "").after(MINUTE);

    fn use_own_board() {
        Arc::new(Board::default()).use_on_this_thread();
    }

    fn texts() -> Vec<String> {
        current().into_iter().map(|(_, text)| text).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn a_raised_condition_shows_after_its_patience_and_until_it_is_cleared() {
        use_own_board();
        DOWN.raise("a", "A is down");
        DOWN.raise("b", "B is down.");
        assert!(texts().is_empty());

        advance(LAPSES_AFTER * 2).await;
        DOWN.raise("b", "B is still down");
        assert_eq!(texts(), ["A is down.", "B is still down."]);

        DOWN.clear("a");
        assert_eq!(texts(), ["B is still down."]);
    }

    #[tokio::test(start_paused = true)]
    async fn failures_show_only_if_they_go_on_without_a_success_and_then_lapse() {
        use_own_board();
        DOWN.occurred("a", "First");
        advance(MINUTE).await;
        assert!(texts().is_empty());

        DOWN.clear("a");
        DOWN.occurred("a", "Second");
        assert!(texts().is_empty());

        advance(MINUTE).await;
        DOWN.occurred("a", "Third");
        assert_eq!(texts(), ["Third."]);

        advance(LAPSES_AFTER).await;
        assert!(texts().is_empty());
        DOWN.occurred("a", "Fourth");
        assert!(texts().is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn subjects_and_texts_are_limited_and_the_stalest_subject_makes_room() {
        use_own_board();
        for number in 0..=SUBJECTS_MAX {
            DOWN.raise(&number.to_string(), format_args!("{number}{}", "é".repeat(1_000)));
            advance(MINUTE).await;
        }

        let texts = texts();
        assert_eq!(texts.len(), SUBJECTS_MAX);
        assert!(texts.iter().all(|text| text.chars().count() == TEXT_CHARS_MAX + 1));
        assert!(!texts.iter().any(|text| text.starts_with('0')));
    }
}

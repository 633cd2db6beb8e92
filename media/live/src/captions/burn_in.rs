//! Captions in the picture of a task's copy. Its worker reads each line from a file, for every
//! frame, and this replaces the files as the captions come.

use std::{collections::VecDeque, convert::Infallible, io, time::Duration};

use media_sandbox::Workspace;
use media_steps::{CAPTION_COLUMNS, CAPTION_FILES};
use parking_lot::Mutex;
use tokio::{fs, io::AsyncWriteExt as _, sync::Notify, time::sleep};

use crate::{LiveCaption, task::node};

/// The pages that wait to be shown. The oldest makes room, so captions stay current.
const WAITING_MAX: usize = 6;
const SHOWN_MIN: Duration = Duration::from_secs(1);
const SHOWN_MAX: Duration = Duration::from_secs(7);
/// A page stays this much longer if no other follows it.
const LINGERS: Duration = Duration::from_secs(1);
/// A line is written here and then renamed, so that the worker never reads half of it.
const DRAFT_FILE: &str = "caption-draft";

/// What is on the screen at once.
#[derive(Debug, PartialEq, Eq)]
struct Page {
    /// One or two.
    lines: Vec<String>,
    duration: Duration,
}

/// Takes captions from a task's engine to the workers of its copy.
#[derive(Default)]
pub(crate) struct CaptionScreen {
    waiting: Mutex<VecDeque<Page>>,
    arrival: Notify,
}

impl CaptionScreen {
    /// Has a caption shown after those before it, for as long as its words took.
    pub(crate) fn push(&self, caption: &LiveCaption) {
        let spoken = caption.end.duration().saturating_sub(caption.start.duration());
        let mut waiting = self.waiting.lock();
        for page in pages(&caption.text, spoken) {
            if waiting.len() == WAITING_MAX {
                waiting.pop_front();
                node::refusals().increment(1);
            }
            waiting.push_back(page);
        }
        self.arrival.notify_one();
    }

    /// Empties the screen of a worker. The files must exist before it starts.
    pub(crate) async fn clear(workspace: &Workspace) -> io::Result<()> {
        write(workspace, &[]).await
    }

    /// Shows the captions to the worker in `workspace`. It ends only with an error.
    pub(crate) async fn show(&self, workspace: &Workspace) -> io::Result<Infallible> {
        loop {
            while let Some(page) = self.next_page() {
                write(workspace, &page.lines).await?;
                sleep(page.duration).await;
            }
            tokio::select! {
                () = self.arrival.notified() => {}
                () = sleep(LINGERS) => {
                    Self::clear(workspace).await?;
                    self.arrival.notified().await;
                }
            }
        }
    }

    /// A page that others wait behind is shown for a quarter less.
    fn next_page(&self) -> Option<Page> {
        let mut waiting = self.waiting.lock();
        let page = waiting.pop_front()?;
        let duration = if waiting.len() > 1 { page.duration * 3 / 4 } else { page.duration };
        Some(Page { duration: duration.clamp(SHOWN_MIN, SHOWN_MAX), ..page })
    }
}

/// Replaces the files. A single line is the lower one.
async fn write(workspace: &Workspace, lines: &[String]) -> io::Result<()> {
    let draft = workspace.path(DRAFT_FILE);
    let mut lines = lines.iter().rev();
    for name in CAPTION_FILES.iter().rev() {
        // Only a new file is opened: the worker could have left a link under this name.
        let mut file = fs::File::create_new(&draft).await?;
        // Not every FFmpeg takes an empty file.
        file.write_all(lines.next().map_or(" ", String::as_str).as_bytes()).await?;
        file.flush().await?;
        fs::rename(&draft, workspace.path(name)).await?;
    }
    Ok(())
}

/// Divides a text into pages, which share its time by their lengths.
fn pages(text: &str, spoken: Duration) -> Vec<Page> {
    let lines = wrap(text);
    let length = |lines: &[String]| lines.iter().map(|line| columns(line)).sum::<u32>();
    let page = |page: &[String]| Page {
        lines: page.to_vec(),
        duration: spoken.saturating_mul(length(page)) / length(&lines).max(1),
    };
    lines.chunks(CAPTION_FILES.len()).map(page).collect()
}

/// Breaks a text between words, or within one that is too long, as those of Chinese are.
fn wrap(text: &str) -> Vec<String> {
    let mut lines = Vec::new();
    let mut line = String::new();
    let words = text.split(|letter: char| letter.is_whitespace() || letter.is_control());
    for word in words.filter(|word| !word.is_empty()) {
        if !line.is_empty() && columns(&line) + 1 + columns(word) > CAPTION_COLUMNS {
            lines.push(std::mem::take(&mut line));
        } else if !line.is_empty() {
            line.push(' ');
        }
        for letter in word.chars() {
            if columns(&line) + letter_columns(letter) > CAPTION_COLUMNS {
                lines.push(std::mem::take(&mut line));
            }
            line.push(letter);
        }
    }
    lines.extend((!line.is_empty()).then_some(line));
    lines
}

fn columns(text: &str) -> u32 {
    text.chars().map(letter_columns).sum()
}

/// The letters of Chinese, Japanese and Korean are twice as wide as others.
const fn letter_columns(letter: char) -> u32 {
    if letter >= '\u{2E80}' { 2 } else { 1 }
}

#[cfg(test)]
mod tests {
    use media_model::unit::Seconds;

    use super::{CaptionScreen, Duration, LiveCaption, SHOWN_MIN, WAITING_MAX, pages, wrap};

    #[test]
    fn a_text_is_broken_between_words_and_chinese_anywhere() {
        let english = "Good evening,\n and welcome to the last show of this year.";
        assert_eq!(wrap(english), ["Good evening, and welcome to the last show", "of this year."]);
        assert_eq!(wrap(&"好".repeat(30)), ["好".repeat(21), "好".repeat(9)]);
        assert!(wrap(" \0 ").is_empty());
    }

    #[test]
    fn pages_of_two_lines_share_the_time_of_their_words() {
        let pages = pages(&"a".repeat(126), Duration::from_secs(6));
        let shown: Vec<_> =
            pages.iter().map(|it| (it.lines.len(), it.duration.as_secs())).collect();
        assert_eq!(shown, [(2, 4), (1, 2)]);
    }

    #[test]
    fn a_burst_keeps_its_newest_captions() {
        let screen = CaptionScreen::default();
        for number in 0..20 {
            let text = number.to_string();
            screen.push(&LiveCaption { end: Seconds(0.2), text, ..LiveCaption::default() });
        }
        let shown: Vec<_> = std::iter::from_fn(|| screen.next_page()).collect();
        assert_eq!((shown.len(), shown[0].lines[0].as_str()), (WAITING_MAX, "14"));
        assert!(shown.iter().all(|page| page.duration == SHOWN_MIN));
    }
}

//! The webhook addresses of a stored application, each with the queue in which its events wait.
//! Pure.
//!
//! An address keeps its queue wherever it moves in the list. A new address gets the first free
//! queue, so that the events which wait for a mistyped address go to its correction.

/// One address.
#[derive(Clone, PartialEq, Eq)]
pub struct WebhookUrl {
    /// The number of its queue among those of its application.
    pub queue: usize,
    /// It may hold credentials.
    pub url: String,
}

/// The stored text of the `urls` that replace those `before`: a line `QUEUE URL` for each.
pub(crate) fn replace(before: &[WebhookUrl], urls: &[String]) -> String {
    let mut staying = Vec::from_iter(before.iter().filter(|old| urls.contains(&old.url)));
    let taken = Vec::from_iter(staying.iter().map(|old| old.queue));
    let mut free = (0..usize::MAX).filter(|queue| !taken.contains(queue));

    let mut lines = Vec::new();
    for url in urls {
        let place = staying.iter().position(|old| old.url == *url);
        let queue = place.map(|place| staying.remove(place).queue).or_else(|| free.next());
        lines.extend(queue.map(|queue| format!("{queue} {url}")));
    }
    lines.join("\n")
}

/// Reads [that text](replace).
pub(crate) fn read(lines: &str) -> Vec<WebhookUrl> {
    let read_line = |line: &str| {
        let (queue, url) = line.split_once(' ')?;
        Some(WebhookUrl { queue: queue.parse().ok()?, url: url.to_owned() })
    };
    lines.lines().filter_map(read_line).collect()
}

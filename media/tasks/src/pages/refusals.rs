//! The counters of what is refused or dropped at a limit.

/// A limit of page recording.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Limit {
    /// No node has room for another recording.
    Recordings,
    /// Requests to one recording, snapshots among them, or its reports to the log.
    Requests,
    /// A page's connections.
    Connections,
    /// The size of a message of the browser.
    Messages,
}

impl Limit {
    /// Makes the counters appear before their first refusal.
    pub(crate) fn register() {
        for limit in [Self::Recordings, Self::Requests, Self::Connections, Self::Messages] {
            limit.counter().increment(0);
        }
    }

    pub(crate) fn count(self) {
        self.counter().increment(1);
    }

    fn counter(self) -> metrics::Counter {
        let reason = match self {
            Self::Recordings => "pages",
            Self::Requests => "page_requests",
            Self::Connections => "page_connections",
            Self::Messages => "page_messages",
        };
        metrics::counter!("stoa_library_refused_total", "reason" => reason)
    }
}

//! Logging to standard error, with a rate limit on repeated warnings.

use std::{
    collections::BTreeMap,
    io::IsTerminal as _,
    sync::{Mutex, OnceLock, PoisonError},
    time::{Duration, Instant},
};

use metrics::counter;
use tracing::{Event, Level, Metadata, Subscriber};
use tracing_subscriber::{
    EnvFilter, Layer, Registry,
    layer::{Context, SubscriberExt as _},
    reload,
    util::SubscriberInitExt as _,
};

use crate::{clock, config::Log};

/// Warnings and errors of one callsite within [`WINDOW`]. What fails again and again, such
/// as a webhook whose server is gone, must not fill the disk.
const LINES_MAX: u32 = 60;
/// The same of the consensus library, which has a line for every attempt to reach a node.
const CONSENSUS_LINES_MAX: u32 = 1;
const WINDOW: Duration = Duration::from_secs(60);
const CONSENSUS: &str = "openraft";

static FILTER: OnceLock<reload::Handle<EnvFilter, Registry>> = OnceLock::new();

/// Starts the log on standard error.
///
/// # Errors
/// The filter cannot be read, or a log was started already.
pub(super) fn start_log(log: &Log) -> anyhow::Result<()> {
    let (filter, handle) = reload::Layer::new(filter(&log.filter()?.directives)?);
    let lines = tracing_subscriber::fmt::layer()
        .with_ansi(std::io::stderr().is_terminal())
        .with_writer(std::io::stderr);
    let lines = if log.json { lines.json().boxed() } else { lines.boxed() };
    Registry::default().with(filter).with(lines).with(Throttle::default()).try_init()?;
    FILTER.get_or_init(|| handle);
    Ok(())
}

/// Replaces the filter of the running log, if there is one.
///
/// # Errors
/// The filter cannot be read; the previous one stays.
pub(crate) fn set_log_filter(log: &Log) -> anyhow::Result<()> {
    let filter = filter(&log.filter()?.directives)?;
    Ok(FILTER.get().map_or(Ok(()), |handle| handle.reload(filter))?)
}

fn filter(level: &str) -> anyhow::Result<EnvFilter> {
    let mut filter = EnvFilter::try_new(level)?;
    // What operators need of consensus, the cluster says itself: who leads, and which nodes are
    // lost.
    if !level.contains(CONSENSUS) {
        filter = filter.add_directive("openraft=error".parse()?);
        // These report calls that a clean stop cut short. The cluster logs a real failure itself.
        filter = filter.add_directive("openraft::raft::raft_inner=off".parse()?);
        filter = filter.add_directive("openraft::raft::stream_append=off".parse()?);
    }
    // Below `info` the ICE library prints the passwords of connections.
    Ok(filter.add_directive("is::agent=info".parse()?))
}

/// File and line of a log statement.
type Callsite = (Option<&'static str>, Option<u32>);

/// Suppresses warnings and errors of callsites that are over their limit.
#[derive(Default)]
struct Throttle {
    /// When the window of each callsite began, and how many lines it had since.
    callsites: Mutex<BTreeMap<Callsite, (Instant, u32)>>,
}

impl Throttle {
    fn lets_pass(&self, metadata: &Metadata<'_>, callsite: Callsite, now: Instant) -> bool {
        if *metadata.level() > Level::WARN {
            return true;
        }
        let is_consensus = metadata.target().starts_with(CONSENSUS);
        let most = if is_consensus { CONSENSUS_LINES_MAX } else { LINES_MAX };
        let mut callsites = self.callsites.lock().unwrap_or_else(PoisonError::into_inner);
        let (began, lines) = callsites.entry(callsite).or_insert((now, 0));
        if now.saturating_duration_since(*began) >= WINDOW {
            (*began, *lines) = (now, 0);
        }
        *lines = lines.saturating_add(1);
        *lines <= most
    }
}

impl<S: Subscriber> Layer<S> for Throttle {
    fn event_enabled(&self, event: &Event<'_>, _: Context<'_, S>) -> bool {
        let metadata = event.metadata();
        let passes = self.lets_pass(metadata, (metadata.file(), metadata.line()), clock::instant());
        if !passes {
            counter!("stoa_log_lines_suppressed_total").increment(1);
        }
        passes
    }
}

#[cfg(test)]
mod tests {
    use std::{
        io,
        sync::{Arc, Mutex},
    };

    use tracing::subscriber::with_default;
    use tracing_subscriber::layer::SubscriberExt as _;

    use super::{LINES_MAX, Throttle, filter};

    /// What was logged.
    #[derive(Clone, Default)]
    struct Lines(Arc<Mutex<Vec<u8>>>);

    impl io::Write for Lines {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().unwrap().extend(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    fn logged(level: &str, say: impl Fn()) -> String {
        let lines = Lines::default();
        let out = lines.clone();
        let subscriber = tracing_subscriber::fmt()
            .with_env_filter(filter(level).unwrap())
            .with_writer(move || out.clone())
            .finish();
        with_default(subscriber.with(Throttle::default()), say);
        let bytes = lines.0.lock().unwrap().clone();
        String::from_utf8(bytes).unwrap()
    }

    #[test]
    fn a_place_that_warns_without_end_is_left_out() {
        let text = logged("info", || {
            for number in 0..1_000 {
                tracing::warn!(number, "again");
                tracing::info!(number, "as asked");
            }
            tracing::error!("another place");
        });
        assert_eq!(text.matches("again").count(), LINES_MAX as usize);
        assert_eq!(text.matches("as asked").count(), 1_000);
        assert!(text.contains("another place"), "{text}");
    }

    #[test]
    fn the_consensus_library_says_little_unless_it_is_asked_for_more() {
        let say = || {
            for _ in 0..10 {
                tracing::warn!(target: "openraft::core", "not reached");
            }
        };
        assert_eq!(logged("info", say), "");
        assert_eq!(logged("info,openraft=warn", say).lines().count(), 1);
    }
}

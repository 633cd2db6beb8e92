//! Logging to standard error, with a rate limit on repeated warnings and refusals.
//!
//! An event is always one line of limited length, whatever its fields hold, so a log statement may
//! name users' text as it is.
//!
//! Codemap: `escape` untrusted text; `format` the text and JSON formats; `clock`.

mod clock;
mod escape;
mod format;

use std::{
    backtrace::{Backtrace, BacktraceStatus},
    collections::BTreeMap,
    io::{IsTerminal as _, Write as _},
    panic::PanicHookInfo,
    sync::OnceLock,
    time::{Duration, Instant},
};

use metrics::counter;
use parking_lot::Mutex;
use tracing::{Event, Level, Metadata, Subscriber, field::Field};
use tracing_subscriber::{
    EnvFilter, Layer, Registry,
    layer::{Context, SubscriberExt as _},
    reload,
    util::SubscriberInitExt as _,
};

pub use self::escape::Escaped;
use self::escape::EscapedField;

/// Warnings and errors of one callsite within [`WINDOW`]. What fails again and again, such
/// as a webhook whose server is gone, must not fill the disk.
const LINES_MAX: u32 = 60;
/// The same of the consensus library, which has a line for every attempt to reach a node.
const CONSENSUS_LINES_MAX: u32 = 1;
const WINDOW: Duration = Duration::from_secs(60);
const CONSENSUS: &str = "openraft";
/// A line at the level `info` whose message has one of these reports a refusal. Any client can
/// cause those, so they are limited like warnings.
const REFUSAL_WORDS: [&str; 2] = ["refused", "must rejoin"];

static FILTER: OnceLock<reload::Handle<EnvFilter, Registry>> = OnceLock::new();

/// Starts the log on standard error. `directives` are a filter such as `info,sfu_shard=debug`.
///
/// # Errors
/// The filter cannot be read, or a log was started already.
pub fn start(directives: &str, is_json: bool) -> anyhow::Result<()> {
    let (filter, handle) = reload::Layer::new(filter(directives)?);
    let lines = format::lines(is_json, std::io::stderr().is_terminal(), std::io::stderr);
    Registry::default().with(filter).with(lines).with(Throttle::default()).try_init()?;
    FILTER.get_or_init(|| handle);
    std::panic::set_hook(Box::new(print_panic));
    Ok(())
}

/// Replaces the filter of the running log, if there is one.
///
/// # Errors
/// The filter cannot be read; the previous one stays.
pub fn set_filter(directives: &str) -> anyhow::Result<()> {
    let filter = filter(directives)?;
    Ok(FILTER.get().map_or(Ok(()), |handle| handle.reload(filter))?)
}

/// As the standard hook, but escaped: the message of a panic may quote the input that caused it.
fn print_panic(panic: &PanicHookInfo<'_>) {
    let thread = std::thread::current();
    let name = thread.name().unwrap_or("<unnamed>");
    let backtrace = Backtrace::capture();

    // A closed standard error is ignored.
    let mut out = std::io::stderr().lock();
    let _ = writeln!(out, "thread '{name}' {}", EscapedField(panic));
    if backtrace.status() == BacktraceStatus::Captured {
        let _ = write!(out, "{backtrace}");
    }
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
    // The search library reports each commit. The indexer logs a failure itself.
    if !level.contains("tantivy") {
        filter = filter.add_directive("tantivy=off".parse()?);
    }
    // Below `info` the ICE library prints the passwords of connections.
    Ok(filter.add_directive("is::agent=info".parse()?))
}

/// File and line of a log statement.
type Callsite = (Option<&'static str>, Option<u32>);

/// Suppresses warnings, errors and refusals of callsites that are over their limit.
#[derive(Default)]
struct Throttle {
    /// When the window of each callsite began, and how many lines it had since.
    callsites: Mutex<BTreeMap<Callsite, (Instant, u32)>>,
}

impl Throttle {
    fn lets_pass(&self, metadata: &Metadata<'_>, callsite: Callsite, now: Instant) -> bool {
        let is_consensus = metadata.target().starts_with(CONSENSUS);
        let most = if is_consensus { CONSENSUS_LINES_MAX } else { LINES_MAX };
        let mut callsites = self.callsites.lock();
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
        if *metadata.level() > Level::WARN && !is_refusal(event) {
            return true;
        }
        let passes = self.lets_pass(metadata, (metadata.file(), metadata.line()), clock::instant());
        if !passes {
            counter!("stoa_log_lines_suppressed_total").increment(1);
        }
        passes
    }
}

fn is_refusal(event: &Event<'_>) -> bool {
    let mut is_refusal = false;
    if *event.metadata().level() == Level::INFO {
        event.record(&mut |field: &Field, value: &dyn std::fmt::Debug| {
            if field.name() == "message" {
                let message = format!("{value:?}");
                is_refusal = REFUSAL_WORDS.iter().any(|word| message.contains(word));
            }
        });
    }
    is_refusal
}

#[cfg(test)]
mod tests {
    use std::{io, sync::Arc};

    use parking_lot::Mutex;
    use tracing::subscriber::with_default;
    use tracing_subscriber::{Registry, layer::SubscriberExt as _};

    use super::{
        LINES_MAX, Throttle,
        escape::{FIELD_BYTES_MAX, TRUNCATED},
        filter, format,
    };

    /// A line break, a terminal's escape in both forms, a line separator and a change of direction.
    const FORGED: &str = "é\r\n\x1b[2J\u{9b}\u{2028}\u{202e}";

    /// What was logged.
    #[derive(Clone, Default)]
    struct Lines(Arc<Mutex<Vec<u8>>>);

    impl io::Write for Lines {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().extend(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    fn logged(level: &str, say: impl Fn()) -> String {
        logged_as(false, level, say)
    }

    fn logged_as(is_json: bool, level: &str, say: impl Fn()) -> String {
        let lines = Lines::default();
        let out = lines.clone();
        let format = format::lines(is_json, false, move || out.clone());
        let subscriber = Registry::default().with(filter(level).unwrap()).with(format);
        with_default(subscriber.with(Throttle::default()), say);
        let bytes = lines.0.lock().clone();
        String::from_utf8(bytes).unwrap()
    }

    /// Logs a text as a message, as each kind of field, and in a span.
    fn log_everywhere(text: &str) {
        let error = io::Error::other(text);
        let error: &(dyn std::error::Error + 'static) = &error;
        let _span = tracing::info_span!("session", room = %text).entered();
        tracing::info!(shown = %text, quoted = text, error, last = 7, "{text}");
    }

    #[test]
    fn no_field_or_message_ends_the_line_or_controls_a_terminal() {
        let line = logged("info", || log_everywhere(FORGED));
        let text = r"é\r\n\u{1b}[2J\u{9b}\u{2028}\u{202e}";
        let fields = format!("{text} shown={text} quoted=\"{text}\" error={text} last=7");
        let expected =
            format!("session{{room={text}}}: platform_telemetry::logging::tests: {fields}\n");
        assert_eq!(line.split_once(" INFO ").unwrap().1, expected);
    }

    #[test]
    fn json_escapes_the_same_characters_and_reads_back_unchanged() {
        let line = logged_as(true, "info", || log_everywhere(FORGED));
        assert_eq!(line.matches(r"é\r\n\u001b[2J\u009b\u2028\u202e").count(), 6, "{line}");
        let event: serde_json::Value = serde_json::from_str(&line).unwrap();
        assert_eq!(event["fields"]["shown"], FORGED);
    }

    #[test]
    fn a_long_field_is_truncated_and_the_next_one_stays() {
        let long = "€".repeat(FIELD_BYTES_MAX);
        let kept = "€".repeat(FIELD_BYTES_MAX / 3) + TRUNCATED;

        let line = logged("info", || log_everywhere(&long));
        assert_eq!(line.matches(TRUNCATED).count(), 5);
        assert!(line.ends_with(&format!(" error={kept} last=7\n")), "{line}");

        let line = logged_as(true, "info", || log_everywhere(&long));
        let event: serde_json::Value = serde_json::from_str(&line).unwrap();
        assert_eq!(event["fields"]["message"], kept);
        assert_eq!(event["spans"][0]["room"], kept);
        assert_eq!(event["fields"]["last"], 7);
    }

    #[test]
    fn a_place_that_warns_without_end_is_left_out() {
        let text = logged("info", || {
            for number in 0..1_000 {
                tracing::warn!(number, "again");
                tracing::info!(number, "as asked");
                tracing::info!(number, "join refused");
            }
            tracing::error!("another place");
        });
        assert_eq!(text.matches("again").count(), LINES_MAX as usize);
        assert_eq!(text.matches("join refused").count(), LINES_MAX as usize);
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

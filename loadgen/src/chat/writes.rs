//! Write load: pairs of users who message each other.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::{Result, bail};
use futures_util::future::try_join_all;
use serde_json::{Value, json};
use tokio::time::sleep_until;

use super::{
    chat_client::{ChatClient, ClientStats, Pace, Window},
    create_users,
    metrics::{NodeMetrics, ServerCost},
    open_all,
};
use crate::{
    clock,
    report::{self, float, ms, rate},
    self_monitor,
    socket::{ChatUser, Socket},
    token::Key,
    wire::{ClientBody, ServerBody, pb},
};

/// Delay between the last connection and the first message.
const LEAD: Duration = Duration::from_millis(200);
/// Progress is shown this often.
const PROGRESS_EVERY: Duration = Duration::from_secs(2);

/// What to do.
#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) urls: Vec<String>,
    pub(crate) key: Key,
    /// How the names of the accounts begin.
    pub(crate) user_prefix: &'static str,
    pub(crate) writers: usize,
    pub(crate) in_flight: usize,
    /// Messages a second of all together; `None`: as fast as they are answered.
    pub(crate) rate: Option<f64>,
    pub(crate) bytes: usize,
    /// Each pair writes in a group of its own, and not privately.
    pub(crate) in_groups: bool,
    pub(crate) warm_up: Duration,
    pub(crate) time: Duration,
    pub(crate) shows_progress: bool,
}

/// The result.
pub(crate) struct Outcome {
    pub(crate) stats: ClientStats,
    /// Acknowledged messages a second.
    pub(crate) acked_per_s: f64,
    pub(crate) delivered_per_s: f64,
    entries_per_sync: f64,
    messages_per_sync: f64,
    server_cost: Option<ServerCost>,
    generator: self_monitor::GeneratorLoad,
    load: f64,
}

/// The columns of [`Outcome::row`].
pub(crate) const COLUMNS: [&str; 11] = [
    "nodes",
    "writers",
    "offered/s",
    "messages/s",
    "ack p50 ms",
    "ack p99 ms",
    "deliver p50 ms",
    "deliver p99 ms",
    "entries, messages per sync",
    "servers",
    "generator",
];

/// Loads the nodes and measures.
///
/// # Errors
/// No node answers, or sockets do not open.
pub(crate) async fn run(plan: &Plan) -> Result<Outcome> {
    let load = report::load();
    let count = plan.writers.max(2).next_multiple_of(2);
    let name = format!("{}writer", plan.user_prefix);
    let users = create_users(&plan.urls, &plan.key, &name, count).await?;
    let mut sockets = open_all(&users).await?;
    let addressees = addressees(plan, &users, &mut sockets).await?;
    let apis = NodeMetrics::clients(&plan.urls, &plan.key)?;
    let words = "x".repeat(plan.bytes);
    let begin = clock::now() + LEAD;
    let from = begin + plan.warm_up;
    let window = Window { begin, from, to: from + plan.time };
    let mut tasks = Vec::new();
    for (number, ((me, socket), to)) in users.iter().zip(sockets).zip(addressees).enumerate() {
        let pace = pace(plan, number);
        let talker = ChatClient::new(socket, number as u64, &me.user, to, &words, pace);
        tasks.push(tokio::spawn(talker.talk(window)));
    }
    let over = Arc::new(AtomicBool::new(false));
    let progress =
        plan.shows_progress.then(|| tokio::spawn(progress(plan.clone(), Arc::clone(&over))));
    sleep_until(window.from).await;
    let watch = self_monitor::SelfMonitor::begin();
    let before = NodeMetrics::ask(&apis).await?;
    sleep_until(window.to).await;
    let generator = watch.end();
    let after = NodeMetrics::ask(&apis).await?;
    over.store(true, Ordering::Relaxed);
    let mut stats = ClientStats::default();
    for task in tasks {
        stats.merge(&task.await?);
    }
    if let Some(progress) = progress {
        progress.abort();
    }
    let (entries_per_sync, messages_per_sync) = after.per_sync(&before);
    let time = plan.time.as_secs_f64();
    Ok(Outcome {
        acked_per_s: float(stats.acked) / time,
        delivered_per_s: float(stats.delivered) / time,
        entries_per_sync,
        messages_per_sync,
        server_cost: after.cost(&before, plan.time),
        generator,
        load,
        stats,
    })
}

/// Where each user writes: to the other one of its pair, or to a new group of the two.
async fn addressees(
    plan: &Plan,
    users: &[ChatUser],
    sockets: &mut [Socket],
) -> Result<Vec<pb::send::To>> {
    let pairs = users.as_chunks().0.iter().zip(sockets.iter_mut().step_by(2));
    let of_pairs = pairs.map(async |([first, second], socket)| {
        if !plan.in_groups {
            return Ok([second, first].map(|peer| pb::send::To::User(peer.user.clone())));
        }

        let members = vec![second.user.clone()];
        let create = pb::GroupCreate { name: "pair".into(), members, ..Default::default() };
        let group = match socket.ask(ClientBody::GroupCreate(create)).await? {
            ServerBody::Group(group) => pb::send::To::Conversation(format!("g:{}", group.id)),
            other => bail!("creating a group was answered {other:?}"),
        };
        Ok([group.clone(), group])
    });
    Ok(try_join_all(of_pairs).await?.concat())
}

fn pace(plan: &Plan, number: usize) -> Pace {
    if number >= plan.writers {
        return Pace::Silent;
    }
    match plan.rate {
        None => Pace::Answered(plan.in_flight.max(1)),
        Some(rate) => {
            let period = Duration::from_secs_f64(float(plan.writers as u64) / rate.max(0.001));
            let share = float(number as u64) / float(plan.writers as u64);
            Pace::Timed { offset: period.mul_f64(share), period }
        }
    }
}

/// Says now and then what the nodes have applied.
async fn progress(plan: Plan, over: Arc<AtomicBool>) {
    let Ok(mut before) = NodeMetrics::read(&plan.urls, &plan.key).await else { return };
    let mut at = clock::now();
    while !over.load(Ordering::Relaxed) {
        sleep_until(at + PROGRESS_EVERY).await;
        let Ok(after) = NodeMetrics::read(&plan.urls, &plan.key).await else { return };
        let now = clock::now();
        let seconds = now.saturating_duration_since(at).as_secs_f64();
        let messages = after.messages(&before) / seconds;
        let cores = after.cpu_s(&before) / seconds;
        report::say(&format!("  {messages:.0} messages/s, servers use {cores:.2} cores"));
        (before, at) = (after, now);
    }
}

impl Outcome {
    /// A row of a table with [`COLUMNS`].
    pub(crate) fn row(&self, plan: &Plan) -> Vec<String> {
        let ClientStats { ack, deliver, .. } = &self.stats;
        let offered = plan.rate.map_or_else(|| format!("{} each", plan.in_flight), rate);
        let servers = match self.server_cost {
            Some(ServerCost { cores, us_each }) => {
                format!("{cores:.2} cores, {us_each:.0} us each")
            }
            None => "not measured: raise --seconds".to_owned(),
        };
        vec![
            plan.urls.len().to_string(),
            plan.writers.to_string(),
            offered,
            rate(self.acked_per_s),
            ms(ack.ms(500)),
            ms(ack.ms(990)),
            ms(deliver.ms(500)),
            ms(deliver.ms(990)),
            format!("{:.1}, {:.1}", self.entries_per_sync, self.messages_per_sync),
            servers,
            self.generator.verdict(),
        ]
    }

    /// What was not as it should be.
    pub(crate) fn complaints(&self) -> Vec<String> {
        let stats = &self.stats;
        let mut lines = Vec::new();
        if stats.acked_ever != stats.delivered_ever {
            lines.push(format!(
                "  {} messages acknowledged, {} delivered live ({} hints instead of messages)",
                stats.acked_ever, stats.delivered_ever, stats.hints
            ));
        }
        if stats.unanswered > 0 || stats.sockets_lost > 0 {
            let (unanswered, lost) = (stats.unanswered, stats.sockets_lost);
            lines.push(format!("  {unanswered} messages unanswered, {lost} sockets lost"));
        }
        for (name, count) in &stats.errors {
            lines.push(format!("  {count} times {name}"));
        }
        lines
    }

    /// Everything, for programs.
    pub(crate) fn json(&self, plan: &Plan) -> Value {
        let ClientStats { ack, deliver, late, .. } = &self.stats;
        let latency = |of: &crate::histogram::Histogram| json!({ "count": of.count(), "p50": of.ms(500), "p99": of.ms(990), "p999": of.ms(999), "max": of.max_ms() });
        json!({
            "nodes": plan.urls.len(), "writers": plan.writers, "inFlight": plan.in_flight, "offered": plan.rate,
            "messagesPerS": self.acked_per_s, "deliveredPerS": self.delivered_per_s,
            "ackMs": latency(ack), "deliverMs": latency(deliver), "lateMs": latency(late),
            "entriesPerSync": self.entries_per_sync, "messagesPerSync": self.messages_per_sync,
            "serverCores": self.server_cost.map(|cost| cost.cores),
            "serverUsEach": self.server_cost.map(|cost| cost.us_each),
            "generator": self.generator, "loadBefore": self.load,
            "acked": self.stats.acked_ever, "delivered": self.stats.delivered_ever, "hints": self.stats.hints,
            "unanswered": self.stats.unanswered, "socketsLost": self.stats.sockets_lost, "errors": self.stats.errors,
        })
    }
}

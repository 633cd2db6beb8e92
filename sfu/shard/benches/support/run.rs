//! Benchmark coordinator: runs server and client against each other for each row, and prints the
//! table.

use std::{process::Command, time::Duration};

use super::{Content, net::Net, now, role::Role, say};

const HELP: &str =
    "options: --subscribers 1,10,100,250,500  --bwe on|off|both  --engine shard|naive|both
         --net memory|udp|both  --content video|audio|both  --seconds 6  --loopback  --only-costs";

/// Audio costs by the packet: it is measured with so many.
const LISTENERS: usize = 500;

const HEAD: &str = "net     engine  bwe  what   subs   fwd/s    user  system  total us/fwd  allocs/fwd  fwd/send  p50 us   p99 us  delivered  dropped  paused  client";

/// What a subscriber costs besides its packets is measured with so many, after so long.
const COSTS_OF: usize = 200;
const COSTS_AFTER: Duration = Duration::from_secs(10);

/// Connections and caches settle for so long before anything is measured.
const SETTLE: Duration = Duration::from_secs(2);

/// Estimators take longer: until then frames may wait in their pacers.
const SETTLE_ESTIMATE: Duration = Duration::from_secs(5);

/// Allocations are counted for so long, after the processor time was measured.
const COUNTING: Duration = Duration::from_secs(1);

/// With one subscriber little happens: measured so many times as long.
const ALONE_FACTOR: u64 = 3;

/// Fewer of the kernel's ticks say nothing about the shares of user and system time.
const TICKS_MIN: u64 = 8;

/// From this share of a processor on the client is what limits the row.
const BUSY_PERCENT: u64 = 90;

struct Options {
    subscribers: Vec<usize>,
    bwe: Vec<bool>,
    engines: Vec<&'static str>,
    nets: Vec<&'static str>,
    contents: Vec<Content>,
    seconds: u64,
    loopback: bool,
    only_costs: bool,
}

pub(crate) fn main(words: &[&str]) {
    let Some(options) = parse(words) else { return say(HELP) };
    let net = Net::open(options.loopback);
    machine(&net);
    if !options.only_costs {
        say(HEAD);
        for row in rows(&options) {
            let text = if row.net == "memory" { row.in_memory() } else { row.over(&net) };
            say(&text.unwrap_or_else(|| format!("{} did not finish", row.name())));
        }
    }
    say(&costs(&net).unwrap_or_else(|| "costs of subscribers: did not finish".into()));
}

/// Memory of a subscriber, and the processor time that its join takes.
fn costs(net: &Net) -> Option<String> {
    let row = Row {
        net: "udp".into(),
        engine: "shard".into(),
        bwe: true,
        content: Content::Video,
        subscribers: COSTS_OF,
        seconds: 0,
    };
    let (mut server, mut client) = row.roles(net);
    server.receive("ready")?;
    let resources = |server: &mut Role| {
        server.send("resources");
        Some(numbers(&server.receive("resources")?))
    };
    let before = resources(&mut server)?;
    row.connect(&mut server, &mut client)?;
    let joined = resources(&mut server)?;
    wait(COSTS_AFTER);
    let after = resources(&mut server)?;
    let all = u64::try_from(COSTS_OF + 1).unwrap();
    let each = |now: &[u64], what: usize| (now[what] - before[what]) / all;
    // Either is known: counting what is held makes more resident.
    let memory = |now: &[u64]| match each(now, 2) {
        0 => format!("{} KiB resident", each(now, 1)),
        held => format!("{held} KiB held"),
    };
    let join_us = each(&joined, 0);
    Some(format!(
        "each of {COSTS_OF} subscribers: {} when connected; {} after {} s of 2.5 Mbit/s\n\
         a join takes {join_us} us of the media thread: {} a second",
        memory(&joined),
        memory(&after),
        COSTS_AFTER.as_secs(),
        1_000_000 / join_us.max(1),
    ))
}

fn rows(options: &Options) -> Vec<Row> {
    let mut rows = Vec::new();
    for net in &options.nets {
        for subscribers in &options.subscribers {
            for bwe in &options.bwe {
                rows.extend(options.engines.iter().map(|engine| Row {
                    net: (*net).to_owned(),
                    engine: (*engine).to_owned(),
                    bwe: *bwe,
                    content: Content::Video,
                    subscribers: *subscribers,
                    seconds: options.seconds * if *subscribers == 1 { ALONE_FACTOR } else { 1 },
                }));
            }
        }
        rows.push(Row {
            net: (*net).to_owned(),
            engine: "shard".into(),
            bwe: true,
            content: Content::Audio,
            subscribers: LISTENERS,
            seconds: options.seconds,
        });
    }
    rows.retain(|row| options.contents.contains(&row.content));
    rows
}

fn parse(words: &[&str]) -> Option<Options> {
    let mut options = Options {
        // 250 is half of the largest load: the delay that we add is promised there.
        subscribers: vec![1, 10, 100, 250, 500],
        bwe: vec![false, true],
        engines: vec!["naive", "shard"],
        nets: vec!["memory", "udp"],
        contents: vec![Content::Video, Content::Audio],
        seconds: 6,
        loopback: false,
        only_costs: false,
    };
    let mut words = words.iter().filter(|word| **word != "--bench");
    while let Some(word) = words.next() {
        match *word {
            "--subscribers" => {
                let counts = words.next()?.split(',').map(str::parse);
                options.subscribers = counts.collect::<Result<_, _>>().ok()?;
            }
            "--bwe" => match *words.next()? {
                "on" => options.bwe = vec![true],
                "off" => options.bwe = vec![false],
                _ => {}
            },
            "--engine" => match *words.next()? {
                "shard" => options.engines = vec!["shard"],
                "naive" => options.engines = vec!["naive"],
                _ => {}
            },
            "--net" => match *words.next()? {
                "memory" => options.nets = vec!["memory"],
                "udp" => options.nets = vec!["udp"],
                _ => {}
            },
            "--content" => match *words.next()? {
                "both" => {}
                word => options.contents = vec![Content::named(word)],
            },
            "--seconds" => options.seconds = words.next()?.parse().ok()?,
            "--loopback" => options.loopback = true,
            "--only-costs" => options.only_costs = true,
            _ => return None,
        }
    }
    Some(options)
}

fn machine(net: &Net) {
    let read = |path: &str| std::fs::read_to_string(path).unwrap_or_default();
    let cpuinfo = read("/proc/cpuinfo");
    let model = cpuinfo.lines().find_map(|line| line.strip_prefix("model name")).unwrap_or("?");
    let cores = std::thread::available_parallelism().map_or(0, std::num::NonZero::get);
    say(&format!("machine: {} x{cores}", model.trim_matches([' ', '\t', ':'])));
    say(&format!("kernel:  {}", read("/proc/sys/kernel/osrelease").trim()));
    say(&format!("load:    {}", read("/proc/loadavg").trim()));
    say(&format!("udp:     {}", net.describe()));
    say("memory:  server and client in one process, one thread each, rings between them");
    say(
        "media:   one publisher of 2.5 Mbit/s, datagrams of about 1200 bytes; or of audio, 50 small ones a second",
    );
    say("user and system: shares by the kernel's ticks, left out where these are too few");
    say(&format!(
        "client:  its share of a processor; from {BUSY_PERCENT} % on (busy) the client limits the row"
    ));
}

/// What one row measures.
pub(crate) struct Row {
    net: String,
    pub(crate) engine: String,
    pub(crate) bwe: bool,
    pub(crate) content: Content,
    pub(crate) subscribers: usize,
    seconds: u64,
}

impl Row {
    pub(crate) fn parse(words: &[&str]) -> Option<Self> {
        let [engine, bwe, content, subscribers, seconds] = words else { return None };
        Some(Self {
            net: "memory".into(),
            engine: (*engine).to_owned(),
            bwe: *bwe == "on",
            content: Content::named(content),
            subscribers: subscribers.parse().ok()?,
            seconds: seconds.parse().ok()?,
        })
    }

    fn bwe_word(&self) -> &'static str {
        if self.bwe { "on" } else { "off" }
    }

    fn name(&self) -> String {
        let Self { net, engine, subscribers, .. } = self;
        let (bwe, content) = (self.bwe_word(), self.content.name());
        format!("{net:<6}  {engine:<6}  {bwe:<3}  {content}  {subscribers:>4}")
    }

    fn in_memory(&self) -> Option<String> {
        let (subscribers, seconds) = (self.subscribers.to_string(), self.seconds.to_string());
        let program = Command::new(std::env::current_exe().unwrap());
        let content = self.content.name();
        let words = ["memory", &self.engine, self.bwe_word(), content, &subscribers, &seconds];
        Role::child(program, &words).receive_within("row ", Duration::from_secs(180))
    }

    fn over(&self, net: &Net) -> Option<String> {
        let (mut server, mut client) = self.roles(net);
        server.receive("ready")?;
        self.measure(&mut server, &mut client)
    }

    /// Starts both sides, each as a process.
    fn roles(&self, net: &Net) -> (Role, Role) {
        let program = Command::new(std::env::current_exe().unwrap());
        let content = self.content.name();
        let words = ["serve", &self.engine, self.bwe_word(), content, &net.server];
        let server = Role::child(program, &words);
        let words = ["client", content, &net.client, &self.subscribers.to_string()];
        (server, Role::child(net.client_command(), &words))
    }

    /// Brings the descriptions from one side to the other until all are connected.
    fn connect(&self, server: &mut Role, client: &mut Role) -> Option<()> {
        for _ in 0..=self.subscribers {
            let offer = client.receive("offer")?;
            server.send(&format!("offer {offer}"));
            let answer = server.receive("answer")?;
            client.send(&format!("answer {answer}"));
        }
        client.receive("connected").map(drop)
    }

    /// Has them connect, settle, be measured, and be counted.
    pub(crate) fn measure(&self, server: &mut Role, client: &mut Role) -> Option<String> {
        self.connect(server, client)?;
        wait(if self.bwe { SETTLE_ESTIMATE } else { SETTLE });
        let began = client_metrics(client)?;
        server.send("begin");
        let begun_at = now();
        wait(Duration::from_secs(self.seconds));
        server.send("end");
        let stats = numbers(&server.receive("figures")?);
        let ended = client_metrics(client)?;
        let window = begun_at.elapsed();
        server.send("count");
        wait(COUNTING);
        server.send("counted");
        let counted = numbers(&server.receive("allocations")?);
        if stats.first() == Some(&0) {
            return Some(format!("{}  overloaded: forwards nothing", self.name()));
        }
        let client = Client {
            received: ended.first()? - began.first()?,
            busy_percent: (ended.get(1)? - began.get(1)?) * 100
                / u64::try_from(window.as_micros()).unwrap(),
        };
        Some(self.text(&stats, &counted, &client))
    }

    #[expect(clippy::cast_precision_loss, reason = "values are only displayed")]
    fn text(&self, stats: &[u64], counted: &[u64], client: &Client) -> String {
        let forwarded = stats[0] as f64;
        let total = stats[1] as f64 / forwarded;
        let ticks = stats[2] + stats[3];
        let share = |part: u64| match ticks {
            TICKS_MIN.. => format!("{:.2}", total * part as f64 / ticks as f64),
            _ => "-".to_owned(),
        };
        let (user, system) = (share(stats[2]), share(stats[3]));
        let allocations = counted[0] as f64 / counted[1].max(1) as f64;
        let busy = if client.busy_percent >= BUSY_PERCENT { " busy" } else { "" };
        format!(
            "{}  {:>6}  {user:>6}  {system:>6}  {total:>12.2}  {allocations:>10.2}  {:>8.2}  {:>6}  {:>7}  {:>8.1}%  {:>7}  {:>6}  {:>4} %{busy}",
            self.name(),
            stats[0] / self.seconds,
            forwarded / stats[4].max(1) as f64,
            stats[6],
            stats[7],
            client.received as f64 * 100.0 / forwarded,
            stats[5],
            stats[8],
            client.busy_percent,
        )
    }
}

/// What the client saw while the server was measured.
struct Client {
    received: u64,
    busy_percent: u64,
}

/// Packets received and microseconds of processor time so far.
fn client_metrics(client: &mut Role) -> Option<Vec<u64>> {
    client.send("count");
    Some(numbers(&client.receive("count")?))
}

fn numbers(words: &str) -> Vec<u64> {
    words.split(' ').map(|word| word.parse().unwrap()).collect()
}

/// Lets time pass while the others work.
fn wait(time: Duration) {
    let deadline = now() + time;
    while now() < deadline {
        std::thread::park_timeout(deadline.saturating_duration_since(now()));
    }
}

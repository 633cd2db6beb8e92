//! `stoa-loadgen bench-live`: the cost of serving one live stream's viewers, on Stoa and on a
//! third-party server.
//!
//! The same players watch both, one server after the other: [`players`] for streams that never end,
//! [`hls`] for files.

mod hls;
mod players;
mod rtmp;
mod servers;

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::ValueEnum;
use serde_json::{Value, json};
use tokio::time::Duration;

use self::{
    players::{Players, ReceivedBytes},
    servers::{Kind, STREAM, Server},
};
use crate::{
    chat::write_json,
    clock,
    report::{self, float},
    self_monitor::SelfMonitor,
};

/// Players begin with what the server has kept; that is over by then.
const WARM_UP: Duration = Duration::from_secs(4);
/// A player that gets less than this part of the test video is not being served.
const SERVED: f64 = 0.9;
/// What one player is to have.
const PLAYER_BITS_PER_S: f64 = 1_000_000.0;

/// How a stream is watched.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Protocol {
    /// RTMP.
    Rtmp,
    /// HTTP-FLV.
    Flv,
    /// HLS, a segment of two seconds after the other.
    Hls,
}

/// Flags of `stoa-loadgen bench-live`.
#[derive(clap::Args)]
pub(crate) struct Args {
    /// The program under test, best a release build.
    #[arg(long)]
    stoa: PathBuf,
    /// Where servers keep their data. It is emptied of what this makes.
    #[arg(long, default_value = "target/bench-live")]
    data: PathBuf,
    /// How many watch at once.
    #[arg(long, default_value_t = 1_000)]
    players: usize,
    /// How long each row is measured, in seconds.
    #[arg(long, default_value_t = 10)]
    seconds: u64,
    /// Only these protocols.
    #[arg(long, value_enum, value_delimiter = ',', default_values_t = [Protocol::Rtmp, Protocol::Flv, Protocol::Hls])]
    ways: Vec<Protocol>,
    /// Only these servers.
    #[arg(long, value_enum, value_delimiter = ',', default_values_t = [Kind::Stoa, Kind::Cached, Kind::Nginx, Kind::Mediamtx])]
    servers: Vec<Kind>,
    /// Where the results are written as JSON.
    #[arg(long)]
    json: Option<PathBuf>,
}

/// One row.
struct Row {
    way: Protocol,
    server: Kind,
    /// Players at 1 Mbit/s that a processor would serve.
    for_each_core: f64,
    /// Some players were starved, so the result is not valid.
    is_starved: bool,
    json: Value,
}

/// Runs the command.
///
/// # Errors
/// A server does not start, or hangs up on a player.
pub(crate) async fn command(args: Args) -> Result<()> {
    std::fs::create_dir_all(&args.data)
        .with_context(|| format!("cannot make {}", args.data.display()))?;
    let folder = tempfile::tempdir_in(&args.data)?;
    let video = servers::make_test_video(folder.path())?;
    report::say(&format!("\n## viewers (load before: {:.2})\n", report::load()));
    let columns =
        ["way", "server", "players", "kbit/s each", "cores", "players a core", "memory each"];
    report::head(&[&columns[..], &["starved", "client"]].concat());
    let mut rows = Vec::new();
    for way in &args.ways {
        for kind in &args.servers {
            let has = match kind {
                Kind::Stoa => true,
                Kind::Nginx => *way != Protocol::Flv,
                Kind::Cached => *way == Protocol::Hls,
                Kind::Mediamtx => *way == Protocol::Rtmp && servers::is_there("mediamtx"),
            };
            if has {
                let server = Server::start(*kind, &args.stoa, &args.data, &video).await?;
                rows.push(measure(&args, *way, *kind, &server).await?);
            }
        }
    }
    report::say("");
    compare(&rows);
    let rows: Vec<Value> = rows.into_iter().map(|row| row.json).collect();
    write_json(args.json.as_deref(), &json!({ "viewers": rows }))
}

/// Says how ours stands beside the others. HTTP-FLV, which the others do not have, stands beside
/// their RTMP.
fn compare(rows: &[Row]) {
    let is_ours = |row: &&Row| matches!(row.server, Kind::Stoa | Kind::Cached);
    for ours in rows.iter().filter(is_ours) {
        let way = if ours.way == Protocol::Flv { Protocol::Rtmp } else { ours.way };
        for theirs in rows.iter().filter(|row| !is_ours(row) && row.way == way) {
            if ours.is_starved || theirs.is_starved {
                continue;
            }
            let ratio = ours.for_each_core / theirs.for_each_core.max(1.0);
            report::say(&format!(
                "{:?} by {:?}: {ratio:.2} times the players of {way:?} by {:?} on each core",
                ours.way, ours.server, theirs.server
            ));
        }
    }
}

async fn measure(args: &Args, way: Protocol, kind: Kind, server: &Server) -> Result<Row> {
    let before_kb = server.memory_kb()?;
    let mut crowd = AnyPlayers::start(way, server, args.players).await?;
    crowd.watch(WARM_UP).await?;
    let (client, began, cpu) = (SelfMonitor::begin(), clock::now(), server.cpu_s());
    let came = crowd.watch(Duration::from_secs(args.seconds)).await?;
    let seconds = clock::now().saturating_duration_since(began).as_secs_f64();
    let cores = (server.cpu_s() - cpu) / seconds;
    let client = client.end();
    let memory_kb = server.memory_kb()?.saturating_sub(before_kb);
    let players = float(args.players as u64).max(1.0);
    let bits_per_s = float(came.all) * 8.0 / seconds;
    let each = bits_per_s / players;
    let for_each_core = bits_per_s / PLAYER_BITS_PER_S / cores.max(0.001);
    let least = float(came.least) * 8.0 / seconds;
    let is_starved =
        least < each * SERVED && way != Protocol::Hls || each < PLAYER_BITS_PER_S * SERVED;
    report::row(&[
        format!("{way:?}"),
        format!("{kind:?}"),
        args.players.to_string(),
        format!("{:.0}", each / 1_000.0),
        format!("{cores:.3}"),
        format!("{for_each_core:.0}"),
        format!("{:.1} kB", float(memory_kb) / players),
        String::from(if is_starved { "yes" } else { "no" }),
        client.verdict(),
    ]);
    let json = json!({
        "way": format!("{way:?}"), "server": format!("{kind:?}"), "players": args.players, "bits_per_s_each": each,
        "cores": cores, "players_a_core": for_each_core, "memory_kb_each": float(memory_kb) / players,
        "is_starved": is_starved, "client": client,
    });
    Ok(Row { way, server: kind, for_each_core, is_starved, json })
}

/// Players of either sort.
enum AnyPlayers {
    Endless(Players),
    Files(hls::Players),
}

impl AnyPlayers {
    async fn start(way: Protocol, server: &Server, count: usize) -> Result<Self> {
        let (address, asks) = match way {
            Protocol::Rtmp => (server.rtmp, rtmp::play_request("live", STREAM)),
            Protocol::Flv => {
                let ask =
                    format!("GET /live/{STREAM}.flv HTTP/1.1\r\nHost: {}\r\n\r\n", server.http);
                (server.http, ask.into_bytes())
            }
            Protocol::Hls => {
                return Ok(Self::Files(hls::Players::start(server.http, &server.playlist, count)));
            }
        };
        Ok(Self::Endless(Players::start(address, &asks, count).await?))
    }

    async fn watch(&mut self, time: Duration) -> Result<ReceivedBytes> {
        match self {
            Self::Endless(players) => players.watch(time).await,
            Self::Files(players) => players.watch(time).await,
        }
    }
}

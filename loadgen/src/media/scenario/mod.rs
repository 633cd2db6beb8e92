//! Scenario definition: command-line flags, or the same names in a file.

#[cfg(test)]
mod tests;

use std::{collections::BTreeMap, fs, path::PathBuf, time::Duration};

use anyhow::{Context as _, Result, bail};
use clap::{ArgAction, Parser, ValueEnum, builder::PossibleValue};
use serde_json::Value;

use super::{
    server::{Participant, PortMapping},
    test_media::{Encoding, Video, encodings},
};
use crate::report::float;

/// Participants who come in a second unless `--ramp` says otherwise.
const ARRIVALS_PER_S: f64 = 50.0;

/// Which server's signalling is spoken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Server {
    /// Stoa's and LiveKit's, which is that of the public client SDKs.
    Stoa,
    /// Janus' VideoRoom, by its WebSocket API.
    Janus,
    /// That of `stoa-loadgen floor`, at a `udp://` URL.
    Floor,
}

/// Flags of `stoa-loadgen media`.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct Args {
    /// A TOML file with these names as keys, such as `rooms = 3`. What is said here as well
    /// counts.
    #[arg(long)]
    scenario: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) target: Target,
    #[command(flatten)]
    pub(crate) load: Load,
    /// Where the results are written as JSON.
    #[arg(long)]
    pub(crate) json: Option<PathBuf>,
    /// Where the results are written as a page with plots.
    #[arg(long)]
    pub(crate) html: Option<PathBuf>,
}

/// The server under test.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct Target {
    /// A node, such as `http://127.0.0.1:7880` or `https://rooms.example.com`; once for each.
    /// The participants of every room are spread over them.
    #[arg(long, default_value = "http://127.0.0.1:7880")]
    pub(crate) url: Vec<String>,
    /// Nodes for publishers, if not those of `--url`.
    #[arg(long)]
    pub(crate) publisher_url: Vec<String>,
    /// An API key of the nodes.
    #[arg(long, default_value = "devkey", env = "STOA_LOADGEN_KEY")]
    pub(crate) api_key: String,
    /// Its secret.
    #[arg(long, default_value = "secret", env = "STOA_LOADGEN_SECRET", hide_env_values = true)]
    pub(crate) api_secret: String,
    /// Which server it is.
    #[arg(long, value_enum, default_value_t = Server::Stoa)]
    pub(crate) server: Server,
    /// Rooms are called so, with a number from 1.
    #[arg(long, default_value = "load")]
    pub(crate) room: String,
    /// Processes of the server, if it runs on this machine: their processor time is reported as
    /// well.
    #[arg(long, value_delimiter = ',')]
    pub(crate) pid: Vec<u32>,
    /// Media ports of a node that are reached by others, such as `7882=9000`: by a relay that
    /// loses packets.
    #[arg(long, value_delimiter = ',')]
    pub(crate) via: Vec<PortMapping>,
    /// Threads for media; 0: half of the processors.
    #[arg(long, default_value_t = 0)]
    pub(crate) threads: usize,
}

/// The participants and their behaviour.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct Load {
    /// Rooms.
    #[arg(long, default_value_t = 1)]
    pub(crate) rooms: u32,
    /// Participants in each room who send.
    #[arg(long, default_value_t = 1)]
    pub(crate) publishers: u32,
    /// Participants in each room who only receive.
    #[arg(long, default_value_t = 3)]
    pub(crate) subscribers: u32,
    /// Publishers receive each other as well, as in a call.
    #[arg(long, num_args = 0..=1, default_missing_value = "true", default_value_t = false, action = ArgAction::Set)]
    pub(crate) call: bool,
    /// What cameras send.
    #[arg(long, value_enum, default_value_t = Video::P720)]
    pub(crate) video: Video,
    /// Kilobits a second of a camera's largest encoding, if not those that browsers use.
    #[arg(long)]
    pub(crate) kbps: Option<u32>,
    /// Cameras send smaller encodings as well.
    #[arg(long, num_args = 0..=1, default_missing_value = "true", default_value_t = false, action = ArgAction::Set)]
    pub(crate) simulcast: bool,
    /// Seconds after which subscribers switch between the smallest and the largest encoding.
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) switch: Option<u16>,
    /// Participants resume when their socket closes. If their node is gone, they join again at
    /// another `--url`.
    #[arg(long, num_args = 0..=1, default_missing_value = "true", default_value_t = false, action = ArgAction::Set)]
    pub(crate) reconnect: bool,
    /// Publishers have microphones and speak in turns.
    #[arg(long, num_args = 0..=1, default_missing_value = "true", default_value_t = false, action = ArgAction::Set)]
    pub(crate) audio: bool,
    /// Publishers lie: numbers and times jump, layers are nonsense, packets come again, and what
    /// reached them is reported lost.
    #[arg(long, num_args = 0..=1, default_missing_value = "true", default_value_t = false, action = ArgAction::Set)]
    pub(crate) lies: bool,
    /// Chat messages a second in each room.
    #[arg(long, num_args = 0..=1, default_missing_value = "1", default_value_t = 0.0)]
    pub(crate) chat: f64,
    /// Participants who leave in a minute, all rooms together; another comes for each.
    #[arg(long, default_value_t = 0.0)]
    pub(crate) churn: f64,
    /// Seconds that are measured, once all participants have joined.
    #[arg(long, default_value_t = 30)]
    pub(crate) duration: u64,
    /// Seconds over which participants come; usually 50 come in a second.
    #[arg(long)]
    pub(crate) ramp: Option<f64>,
}

impl Load {
    /// Participants per room.
    pub(crate) const fn participants(&self) -> u32 {
        self.publishers.saturating_add(self.subscribers)
    }

    /// What it is, in a line.
    pub(crate) fn describe(&self) -> String {
        let video = self.video.to_possible_value();
        let cameras = match video.as_ref().map(PossibleValue::get_name) {
            Some(size) if self.video != Video::Off => format!("cameras {size}"),
            Some(_) | None => "no cameras".to_owned(),
        };
        let mut parts = vec![
            format!("rooms {}", self.rooms),
            format!("publishers {} and subscribers {} in each", self.publishers, self.subscribers),
            cameras,
        ];
        let further = [
            (self.simulcast, "simulcast"),
            (self.audio, "microphones"),
            (self.call, "publishers subscribe too"),
            (self.lies, "publishers lie"),
        ];
        parts.extend(further.iter().filter(|(is_so, _)| *is_so).map(|(_, what)| (*what).into()));
        parts.extend((self.chat > 0.0).then(|| format!("{} messages/s in each", self.chat)));
        parts.extend((self.churn > 0.0).then(|| format!("{} replaced in a minute", self.churn)));
        parts.join(", ")
    }

    /// What each camera sends, the smallest encoding first.
    pub(crate) fn camera(&self) -> Vec<Encoding> {
        encodings(self.video, self.simulcast, self.kbps)
    }

    /// The time over which participants come.
    pub(crate) fn ramp(&self) -> Duration {
        let all = float(u64::from(self.rooms) * u64::from(self.participants()));
        let seconds = self.ramp.unwrap_or(all / ARRIVALS_PER_S);
        Duration::try_from_secs_f64(seconds).unwrap_or_default()
    }

    /// How often one of the participants in a room writes, and how long after coming first: they
    /// take turns from 0 on.
    pub(crate) fn writes(&self, turn: u32) -> Option<(Duration, Duration)> {
        let participants = self.participants().max(1);
        let seconds = float(u64::from(participants)) / self.chat;
        let every =
            (self.chat > 0.0).then(|| Duration::try_from_secs_f64(seconds).ok()).flatten()?;
        Some((every, every / participants * (turn % participants)))
    }

    /// What cannot be meant.
    fn check(&self) -> Result<()> {
        if self.rooms == 0 || self.participants() == 0 {
            bail!(
                "no participants: --rooms, and --publishers or --subscribers, must be more than 0"
            );
        }
        if self.publishers > 0 && self.video == Video::Off && !self.audio {
            bail!("publishers have nothing to send: --video or --audio");
        }
        if self.switch.is_some() && self.camera().len() < 2 {
            bail!("--switch needs several encodings: --simulcast, and --video 360p or more");
        }
        Ok(())
    }
}

/// The command line once more, with the words of the file in it.
#[derive(Parser)]
struct MergedArgs {
    #[command(flatten)]
    args: Args,
}

impl Args {
    /// A participant's own node, and then those that it falls back on. Those of a room take turns,
    /// and each room starts one node further.
    pub(crate) fn urls_of(&self, participant: Participant) -> Vec<&str> {
        let Participant { room, number, publishes, id } = participant;
        let Target { url, publisher_url, .. } = &self.target;
        let urls = if publishes && !publisher_url.is_empty() { publisher_url } else { url };
        let before = if publishes { 0 } else { self.load.publishers };
        let rotate = |urls: &mut [&str], by: u32| {
            urls.rotate_left(usize::try_from(by).unwrap_or(0) % urls.len().max(1));
        };

        let mut urls: Vec<&str> = urls.iter().map(|url| url.trim_end_matches('/')).collect();
        rotate(&mut urls, (room + before + number).saturating_sub(2));
        // The participants of a node that fails spread over all others.
        rotate(urls.get_mut(1..).unwrap_or_default(), id);
        urls
    }

    /// Takes in what the scenario's file says. `own` are the words that followed the name of the
    /// command.
    ///
    /// # Errors
    /// The file cannot be read, or says what no flag can say.
    pub(crate) fn with_file(self, own: &[String]) -> Result<Self> {
        let Some(path) = &self.scenario else {
            self.load.check()?;
            return Ok(self);
        };
        let name = path.display();
        let text = fs::read_to_string(path).with_context(|| format!("cannot read {name}"))?;
        parse(&text, own).with_context(|| format!("with {name}"))
    }
}

/// What a file and words of the command line say together.
///
/// # Errors
/// They say what no flag can say, or nothing that can be meant.
pub(crate) fn parse(file: &str, own: &[String]) -> Result<Args> {
    let words = std::iter::once("media".to_owned()).chain(words(file, own)?);
    let args = MergedArgs::try_parse_from(words)?.args;
    args.load.check()?;
    Ok(args)
}

/// The command line that a file and one's own words make up together. What is in both, the file
/// does not say.
fn words(file: &str, own: &[String]) -> Result<Vec<String>> {
    let keys: BTreeMap<String, Value> = toml::from_str(file)?;
    let mut words = Vec::new();
    for (key, value) in keys {
        let flag = format!("--{key}");
        let is_own = |word: &String| word.split('=').next() == Some(&flag);
        if own.iter().any(is_own) {
            continue;
        }
        let values = match value {
            Value::Array(values) => values,
            one => vec![one],
        };
        for value in values {
            let value = match value {
                Value::String(text) => text,
                Value::Bool(_) | Value::Number(_) => value.to_string(),
                Value::Null | Value::Array(_) | Value::Object(_) => {
                    bail!("{key} is neither a text nor a number nor true or false")
                }
            };
            words.push(format!("{flag}={value}"));
        }
    }
    words.extend(own.iter().cloned());
    Ok(words)
}

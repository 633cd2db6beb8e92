//! A model test of time shift: seeded sequences of what opens and closes a stream's recordings.
//! After each step, every link is tried with every file.
//!
//! The files are imported, and so have no assets. `tests/e2e/library/recordings.test.mjs` has what
//! the library closes.

use std::fs;

use live_core::{url_signing, utc::Utc};
use rand::{
    SeedableRng as _,
    rngs::StdRng,
    seq::{IndexedRandom as _, SliceRandom as _},
};
use serde_json::{Value, json};

use super::sequences::{
    PAUSE_AFTER_STEP, PLAY_KEY, Probe, assert_as_promised, is_accepted, seeds, string,
};
use crate::harness::{Client, Node, now_ms, pass, simulate, skip_to_today};

const HOUR_S: u64 = 3_600;
const RETENTION_DAYS: u64 = 2;
/// The hours before the test at which each broadcast began and ended. It has a file an hour.
const BROADCASTS: [(u64, u64); 4] = [(61, 60), (30, 29), (20, 17), (5, 4)];
const STEPS: [Step; 11] = [
    Step::Link(None),
    Step::Link(Some(100)),
    Step::Link(Some(25)),
    Step::Link(Some(18)),
    Step::Link(Some(10)),
    Step::Ban(None),
    Step::Ban(Some(false)),
    Step::Ban(Some(true)),
    Step::Lift,
    Step::Lift,
    Step::DeleteFile,
];

#[derive(Clone, Copy, Debug)]
enum Step {
    /// Makes a link, which is dated so many hours ago.
    Link(Option<u64>),
    /// Bans the stream, with this `coversRecordings`.
    Ban(Option<bool>),
    Lift,
    DeleteFile,
}

struct RecordedFile {
    name: String,
    start: String,
    broadcast_ended_s: u64,
    is_kept: bool,
}

struct Link {
    query: String,
    /// From when on it opens broadcasts.
    since_s: u64,
}

/// A stream, and what the manual promises about it.
struct Model {
    back_end: Client,
    stream: String,
    now_s: u64,
    files: Vec<RecordedFile>,
    links: Vec<Link>,
    /// Whether the stream's ban covers its recordings, if it has one.
    ban: Option<bool>,
}

#[test]
fn a_link_rewinds_only_into_the_broadcasts_from_its_date_on_that_nothing_has_closed() {
    for seed in seeds(3, 200) {
        simulate(async move |world| {
            skip_to_today().await;
            let live = json!({ "play": { "keys": [PLAY_KEY] }, "recordings_days": RETENTION_DAYS });
            let node = world.node(json!({ "live": live })).await;
            let mut model = Model::new(&node);

            let mut rng = StdRng::seed_from_u64(seed);
            let mut steps = STEPS;
            steps.shuffle(&mut rng);
            let mut story = vec![format!("seed {seed}")];
            for step in steps {
                model.take(step, &mut rng).await;
                story.push(format!("{step:?}"));
                pass(PAUSE_AFTER_STEP).await;
                assert_as_promised(&model.probe(&node).await, &story);
            }
        });
    }
}

impl Model {
    fn new(node: &Node) -> Self {
        let stream = "show".to_owned();
        let now_s = now_ms() / 1_000;
        let named = |hours: u64| Utc::from_unix_ms((now_s - hours * HOUR_S) * 1_000).compact();

        let mut files = Vec::new();
        for (began, ended) in BROADCASTS {
            for hour in ended..began {
                let start = named(hour + 1);
                let name = format!("{stream}_{start}_{}.mp4", named(hour));
                fs::write(node.data().join("recordings").join(&name), &name).unwrap();
                let is_kept = hour < RETENTION_DAYS * 24;
                let broadcast_ended_s = now_s - ended * HOUR_S;
                files.push(RecordedFile { name, start, broadcast_ended_s, is_kept });
            }
        }

        let undated = url_signing::sign(PLAY_KEY, &stream, now_s + HOUR_S);
        let forged = Link { query: format!("{undated}&txSince=0"), since_s: u64::MAX };
        let links = vec![Link { query: undated, since_s: now_s }, forged];
        let claims = json!({ "nodeAdmin": true, "video": { "roomRecord": true } });
        let back_end = node.anonymous().with_claims(claims);
        Self { back_end, stream, now_s, files, links, ban: None }
    }

    async fn take(&mut self, step: Step, rng: &mut StdRng) {
        let path = format!("/v1/streams/{}", self.stream);
        match step {
            Step::Link(hours) => {
                let since_s = hours.map(|hours| self.now_s - hours * HOUR_S);
                let spec =
                    since_s.map_or_else(|| json!({}), |at_s| json!({ "recordedSince": at_s }));
                let links: Value = self.back_end.post(&format!("{path}/links"), spec).ok().await;
                let query = string(&links["watchUrl"]).split_once('?').unwrap().1.to_owned();
                self.links.push(Link { query, since_s: since_s.unwrap_or(self.now_s) });
            }
            Step::Ban(covers) => {
                let terms = json!({ "coversRecordings": covers });
                self.back_end.put(&format!("{path}/ban"), terms).ok().await;
                self.ban = covers.or(self.ban).or(Some(true));
            }
            Step::Lift => {
                let status = self.back_end.delete(&format!("{path}/ban")).await.status;
                assert_eq!(status, if self.ban.take().is_some() { 200 } else { 404 });
            }
            Step::DeleteFile => {
                // The first file of a broadcast, so that the rest stays one series.
                let index = *[1, 4, 5].choose(rng).unwrap();
                let file = &mut self.files[index];
                let deleted = self.back_end.delete(&format!("/v1/recordings/{}", file.name)).await;
                assert_eq!(deleted.status, 204);
                file.is_kept = false;
            }
        }
    }

    async fn probe(&self, node: &Node) -> Vec<Probe> {
        let mut probes = Vec::new();
        for link in &self.links {
            for file in &self.files {
                let url =
                    format!("/live/{}/recorded/{}.mp4?{}", self.stream, file.start, link.query);
                let status = node.anonymous().get(&url).await.status;
                let is_open = file.is_kept
                    && file.broadcast_ended_s >= link.since_s
                    && self.ban != Some(true);
                probes.push(Probe::new(url, is_accepted(status), is_open));
            }
        }
        probes
    }
}

//! The node between its receivers and its sockets: the GOP cache, and the outputs that read it.

use std::{sync::Arc, time::Duration};

use bytes::BytesMut;
use live_core::{
    flv,
    gop_cache::{CursorRead, GopCache, GopChunk, PlayerAudio, ViewerCursor},
    hls::{File, Segmenter, Settings},
    media::{Demuxed, Unit},
    record::{Naming, Recorder, Rules, Step, TEMPLATE, Template},
    rtmp::{Client, Event, Server},
};
use proto::time::Instant;

/// What one output has made.
#[derive(Debug)]
pub(super) struct Output {
    pub(super) name: &'static str,
    /// Each can be decoded alone: a file, or the segments between two discontinuities.
    pub(super) pieces: Vec<Vec<u8>>,
    /// The frames that it says it lacks. The node makes a fault of any.
    pub(super) dropped: u64,
}

/// A stream's cache, with a reader that misses nothing.
pub(super) struct ReadCache {
    pub(super) cache: GopCache,
    cursor: ViewerCursor,
    chunks: Vec<Arc<GopChunk>>,
}

impl ReadCache {
    pub(super) fn new() -> Self {
        let cache = GopCache::new(Instant(0), Duration::from_millis(100));
        Self { cache, cursor: ViewerCursor::ALL, chunks: Vec::new() }
    }

    /// Returns the units that readers get because of this one.
    pub(super) fn push(&mut self, now: Instant, demuxed: Demuxed) -> Vec<Unit> {
        if let Demuxed::Discontinuity(kind) = demuxed {
            self.cache.mark_discontinuity(kind);
        } else {
            self.cache.push(now, demuxed.into_unit().unwrap());
        }
        self.read()
    }

    /// Ends the stream, and returns its last units.
    pub(super) fn end(&mut self) -> Vec<Unit> {
        self.cache.on_ended(Instant(0));
        self.read()
    }

    pub(super) fn outputs(&self) -> [Output; 4] {
        [http_flv, target, hls, recording].map(|output| output(&self.chunks))
    }

    fn read(&mut self) -> Vec<Unit> {
        let known = self.chunks.len();
        while let CursorRead::Chunk { chunk, .. } = self.cache.read(Instant(0), &mut self.cursor) {
            self.chunks.push(chunk);
        }
        units(&self.chunks[known..]).collect()
    }
}

pub(super) fn run(received: Vec<(Instant, Demuxed)>) -> [Output; 4] {
    let mut stream = ReadCache::new();
    for (now, demuxed) in received {
        stream.push(now, demuxed);
    }
    stream.end();
    stream.outputs()
}

fn units(chunks: &[Arc<GopChunk>]) -> impl Iterator<Item = Unit> {
    chunks.iter().flat_map(|chunk| chunk.units()).cloned()
}

fn flv_header(chunks: &[Arc<GopChunk>]) -> BytesMut {
    flv::header(units(chunks).any(|unit| matches!(unit, Unit::Audio(_))), true).into()
}

fn http_flv(chunks: &[Arc<GopChunk>]) -> Output {
    let mut file = flv_header(chunks);
    chunks.iter().for_each(|chunk| file.extend_from_slice(chunk.flv(PlayerAudio::Any)));
    Output { name: "FLV", pieces: vec![file.into()], dropped: 0 }
}

/// A push to a server that writes what it gets into a file.
fn target(chunks: &[Arc<GopChunk>]) -> Output {
    let mut client = Client::push_to("rtmp://platform.invalid/live/show".parse().unwrap());
    let mut server = Server::default();
    let mut file = flv_header(chunks);
    let mut context = flv::Context::default();
    let mut exchange = |client: &mut Client| {
        while let Some(bytes) = client.poll_output() {
            server.handle_input(&bytes);
            while let Some(event) = server.poll_event().unwrap() {
                if let Event::Unit(unit) = &event {
                    context = context.after(unit);
                    flv::put_tag(&mut file, unit, context);
                } else {
                    server.accept();
                }
            }
            std::iter::from_fn(|| server.poll_output()).for_each(|it| client.handle_input(&it));
            while client.poll_event().unwrap().is_some() {}
        }
    };
    exchange(&mut client);
    for chunk in chunks {
        client.push(chunk.units());
        exchange(&mut client);
    }
    Output { name: "the target", pieces: vec![file.into()], dropped: 0 }
}

/// As a player that reads an init segment only after a discontinuity.
fn hls(chunks: &[Arc<GopChunk>]) -> Output {
    let mut segmenter = Segmenter::new(Settings::default(), 0);
    for unit in units(chunks) {
        segmenter.push(unit, 0);
    }
    segmenter.end(0);

    let file = |name: &str| match segmenter.file(name) {
        File::Ready(bytes) => bytes,
        other => panic!("{name} is {other:?}"),
    };
    let mut pieces = Vec::new();
    let mut init = "";
    for run in segmenter.playlist("").unwrap().split("#EXT-X-DISCONTINUITY\n") {
        let mut piece = Vec::new();
        for line in run.lines() {
            if let Some(name) = line.strip_prefix("#EXT-X-MAP:URI=") {
                init = name.trim_matches('"');
            } else if !line.starts_with('#') {
                piece.extend(if piece.is_empty() { file(init) } else { bytes::Bytes::new() });
                piece.extend(file(line));
            }
        }
        pieces.push(piece);
    }
    Output { name: "HLS", pieces, dropped: segmenter.take_dropped().frames }
}

fn recording(chunks: &[Arc<GopChunk>]) -> Output {
    let name = String::new;
    let template = Template::parse(TEMPLATE).unwrap();
    let naming =
        Naming { template, input_name: name(), stream: name(), task: name(), rand: name() };
    let mut recorder = Recorder::new(Rules::default(), naming);
    units(chunks).for_each(|unit| recorder.push(unit, 0));
    recorder.end(0);

    let mut pieces: Vec<Vec<u8>> = Vec::new();
    while let Some(step) = recorder.pop() {
        match step {
            Step::Open(_) => pieces.push(Vec::new()),
            Step::Write(bytes) => pieces.last_mut().unwrap().extend(bytes),
            Step::Close(ending) => pieces.last_mut().unwrap().extend(ending.index),
        }
    }
    Output { name: "the recording", pieces, dropped: recorder.take_dropped().frames }
}

//! The arguments of one `ffmpeg` process: inputs, filter graphs, and outputs.

use std::{fmt, ops::Range};

use media_model::unit::Seconds;
use media_sandbox::Program;
use platform_formats::Orientation;

use super::frame::Size;
use crate::input::Source;

/// Memory for the frames that a codec holds, by the pixel of a frame.
const BYTES_PER_PIXEL: u64 = 384;
const MEMORY_BYTES_MAX: u64 = 16 << 30;

/// A stream that filters are applied to, not yet part of the graph.
#[derive(Debug)]
#[must_use]
pub(crate) struct Chain {
    labels: String,
    filters: Vec<String>,
    is_audio: bool,
}

impl Chain {
    /// A stream of an input.
    pub(crate) fn of(input: usize, stream: u32) -> Self {
        Self::at(format!("[{input}:{stream}]"))
    }

    /// The first audio of an input.
    pub(crate) fn audio_of(input: usize) -> Self {
        Self::at(format!("[{input}:a:0]")).into_audio()
    }

    /// Declares that it is audio.
    pub(crate) const fn into_audio(mut self) -> Self {
        self.is_audio = true;
        self
    }

    /// What a filter without inputs makes.
    pub(crate) fn generated(filter: impl fmt::Display) -> Self {
        Self::at(String::new()).then(filter)
    }

    const fn at(labels: String) -> Self {
        Self { labels, filters: Vec::new(), is_audio: false }
    }

    pub(crate) fn then(mut self, filter: impl fmt::Display) -> Self {
        self.filters.push(filter.to_string());
        self
    }

    /// Turns stored pixels upright.
    pub(crate) fn turned(self, orientation: Orientation) -> Self {
        self.then_if(orientation.transposes, "transpose=cclock_flip")
            .then_if(orientation.flips_x, "hflip")
            .then_if(orientation.flips_y, "vflip")
    }

    pub(crate) fn then_if(self, is_wanted: bool, filter: impl fmt::Display) -> Self {
        if is_wanted { self.then(filter) } else { self }
    }
}

/// A command under construction. Options are split at spaces.
#[derive(Debug, Default)]
pub(crate) struct FfmpegCommand {
    inputs: Vec<String>,
    input_count: usize,
    video_graph: Vec<String>,
    /// FFmpeg rebuilds a whole graph when one of its inputs changes, and its filters start over.
    audio_graph: Vec<String>,
    has_one_graph: bool,
    label_count: usize,
    outputs: Vec<String>,
    pixels: u64,
}

impl FfmpegCommand {
    /// Opens a file with these options, and returns its number.
    pub(crate) fn input(&mut self, source: &Source, options: &str) -> usize {
        self.pixels += source.video().map_or(0, |video| Size::of(video).pixels() / 4);
        // FFmpeg's own decoders of VP8 and VP9 leave out the layer of transparency.
        let decoder = match source.video().filter(|_| source.traits.picture.has_alpha_layer) {
            Some(video) if video.codec == "vp8" => "-c:v libvpx",
            Some(_) => "-c:v libvpx-vp9",
            None => "",
        };
        let pause = source.pause_option();
        self.own_input(&format!("{options} {pause} {decoder} {}", source.arguments().join(" ")))
    }

    /// A command whose video and audio filters are one graph. FFmpeg 7.1.1 waits for ever if two
    /// graphs each concatenate the same inputs.
    pub(crate) fn with_one_graph() -> Self {
        Self { has_one_graph: true, ..Self::default() }
    }

    /// Opens what needs no probe, by options that end with `-i NAME`.
    pub(crate) fn own_input(&mut self, options: &str) -> usize {
        self.inputs.extend(options.split_whitespace().map(String::from));
        self.input_count += 1;
        self.input_count - 1
    }

    /// Adds options of the current output, or ends it with its name.
    pub(crate) fn output(&mut self, options: impl fmt::Display) {
        self.outputs.extend(options.to_string().split_whitespace().map(String::from));
    }

    /// Adds the value of an option that has spaces.
    pub(crate) fn output_value(&mut self, value: String) {
        self.outputs.push(value);
    }

    /// Gives a stream to the current output.
    pub(crate) fn map(&mut self, chain: Chain) {
        let label = self.end(chain, 1).concat();
        self.output(format_args!("-map {label}"));
    }

    /// Makes room for an encoder of frames of this size.
    pub(crate) const fn reserve(&mut self, size: Size) {
        self.pixels += size.pixels();
    }

    /// Copies of a video stream.
    pub(crate) fn split(&mut self, chain: Chain, count: usize) -> Vec<Chain> {
        let labels = self.end(chain.then(format_args!("split={count}")), count);
        labels.into_iter().map(Chain::at).collect()
    }

    /// Two copies of a video stream.
    pub(crate) fn fork(&mut self, chain: Chain) -> (Chain, Chain) {
        let mut labels = self.end(chain.then("split"), 2).into_iter();
        let mut next = || Chain::at(labels.next().unwrap_or_default());
        (next(), next())
    }

    /// A copy of a video stream, which goes on as it was.
    pub(crate) fn branch(&mut self, chain: &mut Chain) -> Chain {
        let (rest, copy) = self.fork(std::mem::replace(chain, Chain::at(String::new())));
        *chain = rest;
        copy
    }

    /// Gives several streams of one type to one filter.
    pub(crate) fn merge(
        &mut self,
        chains: impl IntoIterator<Item = Chain>,
        filter: impl fmt::Display,
    ) -> Chain {
        let mut merged = Chain::at(String::new());
        for chain in chains {
            merged.is_audio = chain.is_audio;
            merged.labels.extend(self.end(chain, 1));
        }
        merged.then(filter)
    }

    fn end(&mut self, chain: Chain, count: usize) -> Vec<String> {
        let Chain { labels, filters, is_audio } = chain;
        if filters.is_empty() {
            return vec![labels];
        }
        let ends: Vec<_> = (0..count).map(|at| format!("[s{}]", self.label_count + at)).collect();
        self.label_count += count;
        let is_apart = is_audio && !self.has_one_graph;
        let graph = if is_apart { &mut self.audio_graph } else { &mut self.video_graph };
        graph.push(format!("{labels}{}{}", filters.join(","), ends.concat()));
        ends
    }

    pub(crate) fn arguments(&self) -> Vec<String> {
        let graphs = [&self.video_graph, &self.audio_graph].into_iter().filter(|it| !it.is_empty());
        let graphs = graphs.flat_map(|graph| ["-filter_complex".into(), graph.join(";")]);
        self.inputs.iter().cloned().chain(graphs).chain(self.outputs.iter().cloned()).collect()
    }

    /// The program, which writes so many seconds and covers this share of the step's progress.
    pub(crate) fn program(&self, seconds: f64, share: Range<f64>) -> Program {
        let program = Program::ffmpeg(self.arguments());
        let memory = program.memory_bytes_max + self.pixels * BYTES_PER_PIXEL;
        let duration = Seconds(seconds).duration();
        Program { memory_bytes_max: memory.min(MEMORY_BYTES_MAX), duration, share, ..program }
    }
}

/// The option that limits a filter to a time.
pub(super) fn enable(start: Option<Seconds>, end: Option<Seconds>) -> String {
    // Frame times are not exact in binary.
    let (start, end) = (start.unwrap_or_default().0 - 1e-4, end.map(|end| end.0 - 1e-4));
    match end {
        Some(end) => format!(":enable='gte(t,{start:.4})*lt(t,{end:.4})'"),
        None if start > 0.0 => format!(":enable='gte(t,{start:.4})'"),
        None => String::new(),
    }
}

//! Quality inspection of files and live streams.
//!
//! A sandboxed `ffmpeg` decodes the input once and prints measurements. The pure [`Detector`] turns
//! them and the input's packets into findings, as they come.
//!
//! Codemap: `catalogue` every check; `settings` a template's choice of them; `filters` what
//! `ffmpeg` measures; `tracks` what is inspected; `log` and `probe` read the workers; `code_reader`
//! runs the one for codes; `picture`, `shake`, `audio`, `packets`, `arrival`, `transport`, `hls`
//! and `codes` are the rules; `episodes` joins their verdicts; `detector`; `score`; `file` the
//! step.

mod arrival;
mod audio;
mod catalogue;
mod code_reader;
mod codes;
mod detector;
mod episodes;
mod file;
mod filters;
mod hls;
mod log;
mod packets;
mod picture;
mod probe;
mod score;
mod settings;
mod shake;
#[cfg(test)]
mod tests;
mod tracks;
mod transport;

pub use self::{
    codes::CodeSearch,
    detector::Detector,
    file::{WorkerErrors, run},
    hls::HlsSource,
    packets::Packet,
    probe::ProbeReader,
    score::Score,
    settings::{check, presets},
    tracks::Tracks,
    transport::lacks_delimiters,
};

//! Quality inspection of files and live streams.
//!
//! A sandboxed `ffmpeg` decodes the input once and prints measurements. The pure [`Detector`] turns
//! them and the input's packets into findings, as they come.
//!
//! Codemap: `catalogue` every check; `settings` a template's choice of them; `filters` what
//! `ffmpeg` measures; `log` and `probe` read the workers; `picture`, `shake`, `audio`, `packets`,
//! `arrival`, `transport`, `hls` and `codes` are the rules; `episodes` joins their verdicts;
//! `detector`; `score`; `file` the step.

mod arrival;
mod audio;
mod catalogue;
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
mod transport;

pub use self::{
    codes::CodeSearch,
    detector::{Detector, Tracks},
    file::{WorkerErrors, run},
    hls::HlsSource,
    packets::Packet,
    probe::ProbeReader,
    score::Score,
    settings::{check, presets},
    transport::lacks_delimiters,
};

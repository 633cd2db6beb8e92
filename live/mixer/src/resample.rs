//! Conversion of decoded audio to the mixer's format: 48 kHz, two channels.

use ffmpeg_next::{
    ChannelLayout, Error,
    frame::Audio as Block,
    software::resampling,
    util::format::{Sample as Format, sample::Type},
};
use live_core::mix::{RATE_HZ, Sample};

/// The resampler may hand out this many samples more than its rate says.
const RESAMPLED_EXTRA: usize = 256;

/// Resamples one track, whose format may change.
#[derive(Default)]
pub(crate) struct Resampler(Option<resampling::Context>);

impl Resampler {
    /// Appends the samples of a block to `out`. One channel is spread over both, 3 dB lower.
    pub(crate) fn run(
        &mut self,
        block: &Block,
        out: &mut impl Extend<Sample>,
    ) -> Result<(), Error> {
        let (format, layout, rate) = (block.format(), block.channel_layout(), block.rate());
        let known = self.0.as_ref().map(resampling::Context::input);
        let is_same = known.is_some_and(|known| {
            (known.format, known.channel_layout, known.rate) == (format, layout, rate)
        });
        let to = (Format::F32(Type::Packed), ChannelLayout::STEREO);
        if !is_same {
            self.0 = Some(resampling::Context::get(format, layout, rate, to.0, to.1, RATE_HZ)?);
        }
        let Some(context) = &mut self.0 else { return Ok(()) };

        let ratio = (RATE_HZ / rate.max(1)) as usize + 1;
        let mut resampled = Block::new(to.0, block.samples() * ratio + RESAMPLED_EXTRA, to.1);
        context.run(block, &mut resampled)?;
        if resampled.samples() > 0 {
            out.extend(resampled.plane::<f32>(0).as_chunks::<2>().0.iter().copied());
        }
        Ok(())
    }
}

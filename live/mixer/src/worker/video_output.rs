//! Composited video output: its clock, canvas and encoder.

use std::rc::Rc;

use live_core::{
    mix::{Scene, Tick, Tile, VideoClock},
    sei::UserData,
};
use proto::{
    egress::{Canvas, Screenshots, VideoSpec},
    time::Instant,
};

use crate::{
    compositor::{Compositor, NumberedFrame},
    encode::{Job, VideoEncoder, still},
    image::Images,
    interlude::Still,
    pipe::NodeSender,
    sei,
    text::Fonts,
};

/// Produces the stream's video.
pub(crate) struct VideoOutput {
    spec: VideoSpec,
    fonts: Rc<Fonts>,
    clock: VideoClock,
    painter: Compositor,
    encoder: VideoEncoder,
    /// Whether an encoder before this one has sent a frame.
    has_begun: bool,
    /// The scene version last signalled to viewers.
    signalled_scene: Option<u32>,
    /// What the host has sent since the last frame.
    user_data: UserData,
    out: NodeSender,
    /// How often a JPEG is taken, and when the next one is.
    thumbnails: Option<(Screenshots, Instant)>,
}

/// What became of a tick.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Outcome {
    /// Frames that are being encoded.
    pub(crate) encoded: u32,
    /// Frames that were left out.
    pub(crate) late: u32,
}

impl VideoOutput {
    /// Opens the encoder and begins the timeline.
    pub(crate) fn start(
        spec: VideoSpec,
        began: Instant,
        fonts: Rc<Fonts>,
        out: NodeSender,
    ) -> anyhow::Result<Self> {
        Ok(Self {
            spec,
            clock: VideoClock::new(began, spec.fps.into(), spec.keyframe_every),
            painter: Compositor::new(size(&spec), Rc::clone(&fonts)),
            fonts,
            encoder: VideoEncoder::start(&spec, out.clone())?,
            has_begun: false,
            signalled_scene: None,
            user_data: UserData::default(),
            out,
            thumbnails: None,
        })
    }

    /// Goes on with another size, rate or encoder. Its first frame is a key frame, and carries the
    /// new configuration.
    pub(crate) fn change(&mut self, spec: VideoSpec) -> anyhow::Result<()> {
        if spec == self.spec {
            return Ok(());
        }
        let next = VideoEncoder::start(&spec, self.out.clone())?;
        self.has_begun = self.has_begun();
        // What is in the old one goes out before anything of the new one.
        std::mem::replace(&mut self.encoder, next).finish()?;
        self.painter = Compositor::new(size(&spec), Rc::clone(&self.fonts));
        self.clock.change(spec.fps.into(), spec.keyframe_every);
        self.spec = spec;
        Ok(())
    }

    /// Width and height in pixels.
    pub(crate) fn size(&self) -> (u32, u32) {
        size(&self.spec)
    }

    /// Whether the first frame has been sent.
    pub(crate) fn has_begun(&self) -> bool {
        self.has_begun || self.encoder.has_begun()
    }

    /// The origin of the matching audio timeline.
    pub(crate) fn audio_began(&self) -> Instant {
        self.clock.audio_began()
    }

    /// When the next frame is due.
    pub(crate) fn due_at(&self) -> Instant {
        self.clock.due_at()
    }

    /// Takes a new arrangement.
    pub(crate) fn arrange(&mut self, scene: &Scene, canvas: &Canvas, images: &Images) {
        self.painter.arrange(scene, canvas, images);
    }

    /// Takes a JPEG so often from now on.
    pub(crate) fn set_screenshots(&mut self, thumbnails: Option<Screenshots>) {
        if self.thumbnails.map(|(thumbnails, _)| thumbnails) != thumbnails {
            self.thumbnails =
                thumbnails.map(|thumbnails| (thumbnails, self.clock.due_at() + thumbnails.every));
        }
    }

    /// Has the next frame carry the host's user data. If the host is a mix too, its layout is not
    /// this one's.
    pub(crate) fn carry(&mut self, mut user_data: UserData) {
        user_data.remove(&sei::KIND);
        self.user_data.append(user_data);
    }

    /// Paints and encodes the frame that is due, if one is.
    pub(crate) fn run<'a>(
        &mut self,
        now: Instant,
        scene: &Scene,
        stand_in: Option<Still<'_>>,
        shown: impl Fn(&Tile) -> NumberedFrame<'a>,
        volume: impl Fn(&Tile) -> u32,
    ) -> anyhow::Result<Outcome> {
        let Some(tick) = self.clock.take(now) else { return Ok(Outcome::default()) };
        let Tick { time, keyframe, late } = tick;
        let Some(mut sheet) = self.encoder.free() else {
            self.clock.give_back(&tick);
            return Ok(Outcome { encoded: 0, late: late + 1 });
        };
        self.painter.paint(scene, stand_in, shown, &mut sheet);
        if let Some((thumbnails, at)) = &mut self.thumbnails
            && *at <= now
        {
            *at = now + thumbnails.every;
            still::send(sheet.frame.clone(), self.out.clone());
        }
        let is_news = keyframe || self.signalled_scene != Some(scene.version);
        let sei = is_news.then(|| sei::nal(scene, self.size(), time, volume)).flatten();
        self.signalled_scene = Some(scene.version);
        let user_data = std::mem::take(&mut self.user_data);
        self.encoder.encode(Job { sheet, time, keyframe, sei, user_data })?;
        Ok(Outcome { encoded: 1, late })
    }

    /// Waits until everything has been sent.
    pub(crate) fn finish(self) -> anyhow::Result<()> {
        self.encoder.finish()
    }
}

fn size(spec: &VideoSpec) -> (u32, u32) {
    (spec.width.into(), spec.height.into())
}

//! Test fixture: a room, its mixer and a viewer.

use live_core::{
    media::Unit,
    worker_protocol::{FromMixer, ToMixer},
};
use proto::{
    egress::EgressSpec,
    media::{MediaKind, Source},
};

use crate::harness::{Mixer, output::Viewer, person::Person};

/// Frames within which a change must be seen: the jitter buffer's delay, a key frame and some for a
/// busy machine.
const FRAMES_MAX: usize = 300;

/// A room, its mixer and a viewer.
pub(crate) struct Room {
    pub(crate) mixer: Mixer,
    pub(crate) participants: Vec<Person>,
    pub(crate) viewer: Viewer,
    /// Frames of Opus that came.
    pub(crate) opus: usize,
    /// Files that are not valid images.
    pub(crate) unfit: Vec<String>,
    /// Every so many video packets one is lost; 0: none.
    pub(crate) loses: usize,
    sent: usize,
}

impl Room {
    pub(crate) fn open(spec: EgressSpec) -> Self {
        let mut mixer = Mixer::start(env!("CARGO_BIN_EXE_stoa-mixer"));
        mixer.tell([ToMixer::Spec(Box::new(spec)), ToMixer::Opus { wanted: true }]);
        Self {
            mixer,
            participants: Vec::new(),
            viewer: Viewer::default(),
            opus: 0,
            unfit: Vec::new(),
            loses: 0,
            sent: 0,
        }
    }

    pub(crate) fn enter(&mut self, person: Person) {
        self.mixer.tell(person.arrival());
        self.participants.push(person);
    }

    pub(crate) fn mute(&mut self, who: usize, source: Source, muted: bool) {
        let message = self.participants[who].mute(source, muted);
        self.mixer.tell([message]);
    }

    /// Lets time pass until viewers get what is expected.
    #[track_caller]
    pub(crate) fn until(&mut self, what: &str, is_so: impl Fn(&Viewer) -> bool) {
        for _ in 0..FRAMES_MAX {
            self.frame();
            if is_so(&self.viewer) {
                return;
            }
        }
        let seen: Vec<_> = [(10, 170), (330, 170), (10, 350), (330, 350)]
            .map(|(x, y)| self.viewer.pixel(x, y))
            .into();
        panic!("never: {what}; seen {seen:?}, layout {:?}", self.viewer.layout);
    }

    /// Lets participants send until the next mixed frame.
    pub(crate) fn frame(&mut self) {
        while self.step() != Some(MediaKind::Video) {}
    }

    /// Takes one thing the mixer says. Returns what viewers got by it: frames pace cameras, Opus
    /// paces microphones.
    pub(crate) fn step(&mut self) -> Option<MediaKind> {
        match self.mixer.next().expect("the mixer goes on") {
            FromMixer::Unit(unit) => {
                let came = self.viewer.take(&unit);
                if let (Some(MediaKind::Video), Unit::Frame(frame)) = (came, &unit) {
                    let captures =
                        self.participants.iter_mut().map(|person| person.capture(frame.pts.0));
                    let packets: Vec<_> = captures.flatten().collect();
                    self.sent += packets.len();
                    let lost = |at: &usize| self.loses > 0 && at.is_multiple_of(self.loses);
                    let numbers = self.sent - packets.len()..;
                    let come = numbers.zip(packets).filter(|(at, _)| !lost(at));
                    self.mixer.tell(come.map(|(_, packet)| packet));
                }
                came
            }
            FromMixer::Opus(frame) => {
                self.opus += 1;
                self.viewer.hear_opus(&frame);
                let packets =
                    self.participants.iter_mut().flat_map(|person| person.speak(frame.pts.0));
                self.mixer.tell(packets);
                None
            }
            FromMixer::Keyframe { track, .. } => {
                let person = self.participants.iter_mut().find(|person| person.has(track));
                person.expect("of somebody who is there").wants_keyframe = true;
                None
            }
            FromMixer::NoImage { name } => {
                self.unfit.push(name);
                None
            }
            FromMixer::View { .. } | FromMixer::Stats(_) | FromMixer::Screenshot(_) => None,
        }
    }
}

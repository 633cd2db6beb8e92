//! The switcher: decides which source is on air, and makes one stream of them.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use proto::time::Instant;

use super::{
    Format, Input, Link, Slate, SlateSupply, Source,
    feed::Feed,
    format::Configs,
    slate::SlatePlayer,
    timeline::{Offset, Timeline},
};
use crate::media::{Frame, Unit};

/// The slate waits this long for the key frame of an encoder that works: a short freeze is better
/// than a glimpse of the slate.
const KEY_FRAME_WITHIN: Duration = Duration::from_secs(10);
/// A stream that begins with both encoders connected waits this long for the primary. The inputs
/// are read in no certain order, and a backup that came first would stay until the switch back.
const PRIMARY_WITHIN: Duration = Duration::from_secs(1);

/// When a switcher switches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Policy {
    /// How long after the last frame of an encoder the slate begins.
    pub slate_after: Duration,
    /// How long the slate stands in before the stream ends.
    pub slate_for_max: Duration,
    /// Whether the slate also follows an encoder that has stopped cleanly.
    pub covers_stop: bool,
    /// How long the primary must work before it replaces a working backup.
    pub switch_back_after: Duration,
}

/// What a switcher has decided.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// A source goes on air. Its configurations and a key frame follow.
    Switch {
        /// The source, which is the former one if that had to begin anew.
        source: Source,
        /// `Some`: it is coded differently, or a slate begins or ends. Its first frame is decoded
        /// so long after the latest one.
        splice: Option<Duration>,
    },
    /// The next piece of the stream.
    Unit(Unit),
    /// The stream has ended.
    Ended,
    /// No source is left. Viewers wait as for any interrupted publisher.
    Interrupted,
}

/// Makes one stream of its inputs and a slate.
///
/// Give it what is new with the `set_*` and `handle_*` methods, call [`Self::handle_timeout`] at
/// least ten times a second, or at its frame rate while the slate is on air, and drain
/// [`Self::poll_output`] after each.
#[derive(Debug)]
pub struct Switcher {
    policy: Policy,
    primary: Feed,
    backup: Feed,
    egress: Feed,
    rerun: Feed,
    slate: SlateSupply,
    air: Air,
    timeline: Timeline,
    /// The configurations that the output has.
    sent: Configs,
    /// Those of the latest input on air, and its format.
    encoded: Configs,
    format: Option<Format>,
    /// The latest encoder on air, and its format; `None`: the stream has had none.
    encoder: Option<(Input, Format)>,
    out: VecDeque<Output>,
}

/// What is on air.
#[derive(Debug)]
enum Air {
    Off,
    /// An input. It stays on air through a failure, until another source is ready.
    Input(Input, Offset),
    /// An input whose clock was lost, and which goes on at a key frame.
    Detached(Input),
    /// A slate, and since when one has been on air.
    Slate(SlatePlayer, Offset, Instant),
}

impl Switcher {
    /// A switcher whose stream begins with the first key frame of an input.
    #[must_use]
    pub fn new(policy: Policy) -> Self {
        Self {
            policy,
            primary: Feed::default(),
            backup: Feed::default(),
            egress: Feed::default(),
            rerun: Feed::default(),
            slate: SlateSupply::Missing,
            air: Air::Off,
            timeline: Timeline::default(),
            sent: Configs::default(),
            encoded: Configs::default(),
            format: None,
            encoder: None,
            out: VecDeque::new(),
        }
    }

    /// A switcher that takes over a stream of this format from one that has died.
    #[must_use]
    pub fn resume(policy: Policy, now: Instant, format: Format) -> Self {
        Self {
            air: Air::Detached(Input::Primary),
            timeline: Timeline::resumed(now),
            format: Some(format),
            encoder: Some((Input::Primary, format)),
            ..Self::new(policy)
        }
    }

    /// Changes the policy, also for a slate that is on air.
    pub fn set_policy(&mut self, policy: Policy) {
        self.policy = policy;
    }

    /// Says whether there is a slate, which must have the codecs of [`Self::format`].
    pub fn set_slate(&mut self, slate: SlateSupply) {
        self.slate = slate;
    }

    /// Says how an input's source is connected.
    pub const fn set_link(&mut self, input: Input, link: Link) {
        let feed = self.feed_mut(input);
        // A node forgets an input some seconds after its end, which does not make that a failure.
        if !matches!((feed.link, link), (Link::Stopped | Link::Evicted, Link::Absent)) {
            feed.link = link;
        }
    }

    /// An input is read anew, and its timestamps need not go on from the former ones.
    pub fn handle_reopened(&mut self, input: Input) {
        *self.feed_mut(input) = Feed::default();
        self.set_link(input, Link::Connected);
        if matches!(self.air, Air::Input(on_air, _) if on_air == input) {
            self.air = Air::Detached(input);
        }
    }

    /// Takes the next unit of an input.
    pub fn handle_unit(&mut self, now: Instant, input: Input, unit: Unit) {
        let offset = match self.air {
            Air::Input(on_air, offset) if on_air == input => Some(offset),
            Air::Off | Air::Input(..) | Air::Detached(_) | Air::Slate(..) => None,
        };
        match (unit, offset) {
            (Unit::Frame(frame), Some(offset)) => {
                self.feed_mut(input).hear(now, &frame);
                self.send_changed_configs(input);
                self.send_frame(now, offset, frame);
            }
            (Unit::Frame(frame), None) => {
                self.feed_mut(input).hear(now, &frame);
                self.feed_mut(input).keep(now, frame);
                if self.is_covered(now, input) {
                    self.feed_mut(input).forget_start();
                }
                self.switch_to_better_input(now);
            }
            (data @ Unit::Data(_), Some(_)) => self.out.push_back(Output::Unit(data)),
            (Unit::Data(_), None) => {}
            (config @ (Unit::Video(_) | Unit::Audio(_)), _) => {
                self.feed_mut(input).configure(now, &config);
            }
        }
    }

    /// Lets time pass.
    pub fn handle_timeout(&mut self, now: Instant) {
        self.switch_to_better_input(now);
        match self.air {
            Air::Off => {}
            Air::Input(input, _) if self.feed(input).works(now) => {}
            Air::Input(input, _) | Air::Detached(input) => self.on_outage(now, input),
            Air::Slate(_, _, since) => self.continue_slate(now, since),
        }
    }

    /// What comes next.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.out.pop_front()
    }

    /// The format of the latest input on air; `None`: the stream is off.
    #[must_use]
    pub const fn format(&self) -> Option<Format> {
        self.format
    }

    /// Whether the backup is kept off air, because its codecs are not the stream's.
    #[must_use]
    pub fn refuses_backup(&self) -> bool {
        let backup = self.backup.configs.format();
        self.backup.link == Link::Connected
            && self.encoder.is_some_and(|(_, format)| !backup.has_codecs_of(format))
    }

    fn switch_to_better_input(&mut self, now: Instant) {
        let is_better = |input: &Input| self.is_better(now, *input);
        let is_ready = |input: &Input| self.feed(*input).has_start() && self.can_use(now, *input);
        let Some(input) = Input::ALL.into_iter().filter(is_ready).find(is_better) else { return };
        let Some(start) = self.feed_mut(input).take_start() else { return };

        let configs = self.adopt_configs(input);
        let offset = self.timeline.offset(&start.key_frame, start.arrived_at, configs == self.sent);
        self.begin(Source::Input(input), configs, offset);
        self.air = Air::Input(input, offset);
        for frame in [start.key_frame].into_iter().chain(start.rest) {
            self.send_frame(start.heard_at, offset, frame);
        }
    }

    /// Whether an encoder must stay off air, because an egress or a rerun is next. Its host does
    /// not expect to be seen until that input's key frame.
    fn is_covered(&self, now: Instant, input: Input) -> bool {
        let is_next = |other: Input| {
            let is_on_air = matches!(self.air, Air::Input(on_air, _) if on_air == other);
            !other.is_encoder() && !is_on_air && self.feed(other).works(now)
        };
        input.is_encoder() && Input::ALL.into_iter().any(is_next)
    }

    /// Whether an input that works should replace what is on air.
    fn is_better(&self, now: Instant, input: Input) -> bool {
        let candidate = self.feed(input);
        let on_air = match self.air {
            Air::Input(on_air, _) => on_air,
            Air::Off if input == Input::Backup && self.primary.link == Link::Connected => {
                return candidate.steady_for(now) >= PRIMARY_WITHIN;
            }
            Air::Off | Air::Detached(_) | Air::Slate(..) => return true,
        };

        let current = self.feed(on_air);
        // Slides in a rerun or a call stand still for long, and have not failed.
        let is_frozen = on_air.is_encoder() && current.is_frozen(now);
        let is_due =
            !input.is_encoder() || candidate.steady_for(now) >= self.policy.switch_back_after;
        !current.works(now)
            || (is_frozen && candidate.configs.video.is_some())
            || (input.outranks(on_air) && is_due)
    }

    /// The input that is on air does not work, and no other is ready.
    fn on_outage(&mut self, now: Instant, input: Input) {
        let silent_for = self.timeline.silent_for(now);
        let link = self.link_of_show(input);
        let is_slate_due = silent_for >= self.policy.slate_after;

        if Input::ALL.into_iter().any(|other| self.can_use(now, other)) {
            let is_overdue = is_slate_due && silent_for >= KEY_FRAME_WITHIN;
            if let (SlateSupply::Ready(slate), true) = (&self.slate, is_overdue) {
                self.begin_slate(now, Arc::clone(slate), now);
            }
            return;
        }

        let is_connected = Input::ALL
            .into_iter()
            .any(|other| self.feed(other).link == Link::Connected && !self.refuses(other));
        let waits_max = self.policy.slate_after.saturating_add(self.policy.slate_for_max);
        if link == Link::Evicted || (link == Link::Stopped && !self.policy.covers_stop) {
            // Another source may have just connected.
            if !is_connected || silent_for >= KEY_FRAME_WITHIN {
                self.go_off(self.ending_after(input));
            }
            return;
        }
        match &self.slate {
            SlateSupply::Ready(slate) if is_slate_due => {
                self.begin_slate(now, Arc::clone(slate), now);
            }
            SlateSupply::Coming if silent_for >= waits_max => self.go_off(self.ending_after(input)),
            SlateSupply::Missing if link == Link::Stopped || !is_connected => {
                self.go_off(self.ending_after(input));
            }
            SlateSupply::Ready(_) | SlateSupply::Coming | SlateSupply::Missing => {}
        }
    }

    /// What has become of the show's source when this input is on air. The end of a call or a rerun
    /// does not end the show of an encoder that has failed meanwhile.
    fn link_of_show(&self, input: Input) -> Link {
        let link = self.feed(input).link;
        let encoder = self.encoder.map(|(encoder, _)| self.feed(encoder).link);
        match (link, encoder) {
            (Link::Stopped, Some(failed @ (Link::Absent | Link::Connected))) => failed,
            _ => link,
        }
    }

    /// How the stream goes off when this input was its last.
    fn ending_after(&self, input: Input) -> Output {
        match self.link_of_show(input) {
            // A phone has one camera, so its encoder can return only after its call has ended.
            Link::Stopped if input == Input::Egress => Output::Interrupted,
            Link::Stopped | Link::Evicted => Output::Ended,
            Link::Absent | Link::Connected => Output::Interrupted,
        }
    }

    /// Puts a slate on air. A slate has been on air `since` that time.
    fn begin_slate(&mut self, now: Instant, slate: Arc<Slate>, since: Instant) {
        let configs = slate.configs.clone();
        let mut player = SlatePlayer::new(slate, now);
        let Some(key_frame) = player.poll_frame(now) else { return };

        let offset = self.timeline.offset(&key_frame, now, configs == self.sent);
        self.begin(Source::Slate, configs, offset);
        self.air = Air::Slate(player, offset, since);
        self.send_frame(now, offset, key_frame);
    }

    fn continue_slate(&mut self, now: Instant, since: Instant) {
        if now.since(since) >= self.policy.slate_for_max || self.slate == SlateSupply::Missing {
            return self.go_off(Output::Ended);
        }
        if let (SlateSupply::Ready(slate), Air::Slate(player, ..)) = (&self.slate, &self.air)
            && !Arc::ptr_eq(slate, &player.slate)
        {
            return self.begin_slate(now, Arc::clone(slate), since);
        }

        while let Air::Slate(player, offset, _) = &mut self.air
            && let Some(frame) = player.poll_frame(now)
        {
            let offset = *offset;
            self.send_frame(now, offset, frame);
        }
    }

    /// Announces a source that replaces the one on air.
    fn begin(&mut self, source: Source, configs: Configs, offset: Offset) {
        let is_spliced = match self.air {
            Air::Off => false,
            Air::Slate(..) => true,
            Air::Input(..) | Air::Detached(_) => source == Source::Slate || configs != self.sent,
        };
        let splice = is_spliced.then(|| self.timeline.gap_before(offset));
        self.out.push_back(Output::Switch { source, splice });
        self.out.extend(configs.units().map(Output::Unit));
        self.sent = configs;
    }

    fn go_off(&mut self, how: Output) {
        self.out.push_back(how);
        self.air = Air::Off;
        self.timeline = Timeline::default();
        self.format = None;
        self.encoder = None;
    }

    /// Passes on how the input that is on air codes its tracks, if that has changed.
    fn send_changed_configs(&mut self, input: Input) {
        if self.feed(input).configs != self.sent {
            self.sent = self.adopt_configs(input);
            self.out.extend(self.sent.units().map(Output::Unit));
        }
    }

    /// Makes the configurations of an input those of the stream, and returns them.
    fn adopt_configs(&mut self, input: Input) -> Configs {
        let mut configs = self.feed(input).configs.clone();
        configs.align_audio(&self.encoded);
        self.feed_mut(input).configs = configs.clone();
        self.encoded = configs.clone();
        self.format = Some(configs.format());
        if input.is_encoder() {
            self.encoder = Some((input, configs.format()));
        }
        configs
    }

    fn send_frame(&mut self, now: Instant, offset: Offset, frame: Frame) {
        let Some(frame) = self.timeline.place(now, offset, frame) else { return };
        self.out.push_back(Output::Unit(Unit::Frame(frame)));
        for input in Input::ALL {
            self.feed_mut(input).forget_start();
        }
    }

    /// Whether an input could go on air at its next key frame.
    fn can_use(&self, now: Instant, input: Input) -> bool {
        self.feed(input).works(now) && !self.refuses(input)
    }

    fn refuses(&self, input: Input) -> bool {
        input == Input::Backup && self.refuses_backup()
    }

    const fn feed(&self, input: Input) -> &Feed {
        match input {
            Input::Primary => &self.primary,
            Input::Backup => &self.backup,
            Input::Egress => &self.egress,
            Input::Rerun => &self.rerun,
        }
    }

    const fn feed_mut(&mut self, input: Input) -> &mut Feed {
        match input {
            Input::Primary => &mut self.primary,
            Input::Backup => &mut self.backup,
            Input::Egress => &mut self.egress,
            Input::Rerun => &mut self.rerun,
        }
    }
}

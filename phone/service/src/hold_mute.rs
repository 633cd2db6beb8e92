//! The mute that shows a call on hold, beside the mutes of moderators, which outlast it. Pure.

use proto::id::TrackSid;

/// What a hold has done to a call's track.
#[derive(Debug, Default)]
pub(crate) struct HoldMute {
    /// The track that was muted for a hold, and by nobody else.
    muted: Option<TrackSid>,
    /// The track that the end of a hold has unmuted, until that is seen or a moderator mutes it.
    unmuting: Option<TrackSid>,
}

impl HoldMute {
    /// Returns the track to mute for a hold. `audible` is the one that the room shows unmuted.
    pub(crate) fn begin(&mut self, audible: Option<TrackSid>) -> Option<TrackSid> {
        let unmuting = self.unmuting.take();
        self.muted = audible.or(unmuting);
        self.muted.clone()
    }

    /// Returns the track to unmute at the end of a hold.
    pub(crate) fn end(&mut self) -> Option<TrackSid> {
        self.unmuting = self.muted.take();
        self.unmuting.clone()
    }

    /// Notes that the unmute has taken effect, if the room shows its track as audible.
    pub(crate) fn observe(&mut self, is_audible: impl FnOnce(&TrackSid) -> bool) {
        self.unmuting.take_if(|track| is_audible(track));
    }

    /// Gives way to a moderator, and returns the track to mute again. An unmute that is still on
    /// its way, as during a move, would undo the moderator's mute.
    pub(crate) fn yield_to_moderator(&mut self, has_muted: bool) -> Option<TrackSid> {
        self.muted = None;
        self.unmuting.take().filter(|_| has_muted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn on_hold() -> HoldMute {
        let mut hold = HoldMute::default();
        assert_eq!(hold.begin(Some("TR_1".into())), Some("TR_1".into()));
        hold
    }

    #[test]
    fn a_mute_during_a_hold_outlasts_it() {
        let mut hold = on_hold();
        assert_eq!(hold.yield_to_moderator(true), None);
        assert_eq!(hold.end(), None);
    }

    #[test]
    fn a_mute_is_repeated_only_if_it_has_overtaken_the_end_of_a_hold() {
        for (has_taken_effect, repeated) in [(false, Some("TR_1".into())), (true, None)] {
            let mut hold = on_hold();
            assert_eq!(hold.end(), Some("TR_1".into()));
            hold.observe(|_| has_taken_effect);
            assert_eq!(hold.yield_to_moderator(true), repeated);
        }
    }
}

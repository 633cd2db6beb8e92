//! Puts the parameter sets of H.264 and HEVC where every output can use them.
//!
//! Publishers send them in configurations, in any frame, or alone. Afterwards, those of a key frame
//! are in the configuration before it, and a change between key frames is in the first frame that
//! needs it.

use std::{mem, sync::Arc};

use bytes::{Bytes, BytesMut};

use crate::{
    h264,
    media::{Frame, VideoConfig},
    nal::NalCodec,
    parameter_sets::ParameterSets,
};

/// Follows the parameter sets of one publisher's video.
#[derive(Debug)]
pub(super) struct SetTracker {
    sets: ParameterSets,
    /// The publisher's latest configuration, and its sets. Its record may say more than ours
    /// would.
    stated: (Arc<VideoConfig>, ParameterSets),
    /// A set has changed since the last key frame began.
    has_changed: bool,
    /// Decoders lack a change, because no frame has carried it.
    is_unsent: bool,
}

impl SetTracker {
    /// `None`: the codec has no parameter sets, or these are unreadable.
    pub(super) fn of(config: &Arc<VideoConfig>) -> Option<Self> {
        let sets = ParameterSets::of(config)?;
        let stated = (Arc::clone(config), sets.clone());
        Some(Self { sets, stated, has_changed: false, is_unsent: false })
    }

    pub(super) const fn codec(&self) -> NalCodec {
        self.sets.codec()
    }

    /// Takes a configuration that is interchangeable with the one before. Sets that it does not
    /// have stay in force: RTP's receivers pass on only the latest PPS.
    pub(super) fn merge(&mut self, config: Arc<VideoConfig>) {
        let Some(sets) = ParameterSets::of(&config) else { return };
        let has_changed = self.sets.update_from(&sets.to_units());
        self.has_changed |= has_changed;
        self.is_unsent |= has_changed;
        self.stated = (config, sets);
    }

    /// The configuration is said again, which takes decoders back to the last key frame's sets.
    pub(super) const fn on_config_repeated(&mut self) {
        self.is_unsent |= self.has_changed;
    }

    /// Takes the next frame, and adds or removes sets. Returns the configuration that must come
    /// before it, if that is not the `current` one.
    pub(super) fn handle_frame(
        &mut self,
        frame: &mut Frame,
        current: Option<&Arc<VideoConfig>>,
    ) -> Option<Arc<VideoConfig>> {
        let (lead, picture) = self.codec().split_at_picture(&frame.data);
        let is_changed_by_lead = self.sets.update_from(lead);
        self.has_changed |= is_changed_by_lead;

        let mut renewed = None;
        let data = if picture.is_empty() {
            self.is_unsent |= is_changed_by_lead;
            self.rewrite(lead, picture, false)
        } else if frame.keyframe {
            let slice = h264::nals(picture).next().unwrap_or_default();
            let has_changed = self.sets.activate(slice) | mem::take(&mut self.has_changed);
            if has_changed {
                renewed = self.config().filter(|config| Some(config) != current);
            }
            self.is_unsent = false;
            // Sets that have changed back make no new configuration, yet decoders must hear of it.
            self.rewrite(lead, picture, has_changed && renewed.is_none())
        } else if mem::take(&mut self.is_unsent) {
            self.rewrite(lead, picture, true)
        } else {
            None
        };

        // Those between slices or fields stay where they are.
        self.has_changed |= self.sets.update_from(picture);
        if let Some(data) = data {
            frame.data = data;
        }
        renewed
    }

    fn config(&self) -> Option<Arc<VideoConfig>> {
        let (stated, stated_sets) = &self.stated;
        if self.sets == *stated_sets {
            return Some(Arc::clone(stated)).filter(|stated| !stated.record.is_empty());
        }
        self.sets.config().map(Arc::new)
    }

    /// A frame with all sets before its picture, or with none. `None`: it is like that already.
    fn rewrite(&self, lead: &[u8], picture: &[u8], has_sets: bool) -> Option<Bytes> {
        if !has_sets && !h264::nals(lead).any(|nal| self.sets.contains(nal)) {
            return None;
        }
        let sets = if has_sets { self.sets.to_units() } else { Bytes::new() };
        let (delimiter, rest) = self.codec().split_at_sets(lead);

        let mut data = BytesMut::with_capacity(sets.len() + lead.len() + picture.len());
        data.extend_from_slice(delimiter);
        data.extend_from_slice(&sets);
        for nal in h264::nals(rest).filter(|nal| !self.sets.contains(nal)) {
            h264::push(&mut data, nal);
        }
        data.extend_from_slice(picture);
        Some(data.freeze())
    }
}

//! SVC spatial layers of VP9 and AV1, chosen as in simulcast layer selection.
//!
//! One stream carries several resolutions; a viewer gets as many as it wants and has bandwidth for.
//!
//! Hot path: constant work per arriving packet of such a stream, none for others.

use proto::{
    media::{Quality, ViewSettings},
    time::Instant,
    unit::Bitrate,
};

use crate::{
    rate::RateMeter,
    rewrite::SPATIAL_ALL,
    track::{EncodingState, TrackState},
};

/// Spatial layers that are distinguished, one for each quality. Browsers send no more.
const SPATIAL_LAYERS: usize = Quality::ALL.len();

/// Measured rates of each spatial layer.
#[derive(Debug, Default)]
pub(crate) struct SpatialLayers {
    rates: [RateMeter; SPATIAL_LAYERS],
    /// The highest layer seen recently.
    top: usize,
    /// As of the last tick: bytes of the last second up to each spatial layer.
    up_to: [u64; SPATIAL_LAYERS],
}

impl SpatialLayers {
    /// Records a packet; `true`: its spatial layer was not seen recently.
    pub(crate) fn add(&mut self, now: Instant, spatial: u8, bytes: u32) -> bool {
        let size = usize::from(spatial).min(SPATIAL_LAYERS - 1);
        if let Some(rate) = self.rates.get_mut(size) {
            rate.add(now, bytes);
        }
        let is_new = size > self.top;
        self.top = self.top.max(size);
        is_new
    }

    /// Follows the measured rates.
    pub(crate) fn smooth(&mut self, now: Instant) {
        let mut bytes = 0;
        self.top = 0;
        for (size, (sum, rate)) in self.up_to.iter_mut().zip(&self.rates).enumerate() {
            let more = rate.total(now);
            bytes += more;
            *sum = bytes;
            if more > 0 {
                self.top = size;
            }
        }
    }

    /// The share of a rate taken by the spatial layers up to `size`.
    fn part(&self, rate: Bitrate, size: Quality) -> Bitrate {
        let (Some(part), Some(all)) = (self.up_to.get(size.index()), self.up_to.last()) else {
            return rate;
        };
        part.saturating_mul(rate.as_bps()).checked_div(*all).map_or(rate, Bitrate::from_bps)
    }
}

impl TrackState {
    /// The encoding that carries several spatial layers; `None` when each resolution has its own.
    fn svc_encoding(&self) -> Option<(Quality, &EncodingState, &SpatialLayers)> {
        self.encodings.iter().find_map(|(quality, encoding)| {
            let sizes = encoding.flow.as_ref()?.spatial_layers.as_deref()?;
            (sizes.top > 0).then_some((quality, encoding, sizes))
        })
    }

    /// Whether a resolution can be forwarded.
    pub(crate) fn has(&self, now: Instant, size: Quality) -> bool {
        match self.svc_encoding() {
            Some((carrier, _, sizes)) => size.index() <= sizes.top && self.is_usable(now, carrier),
            None => self.is_usable(now, size),
        }
    }

    /// The encoding that carries a resolution, and that resolution's bitrate.
    pub(crate) fn supply(&self, now: Instant, size: Quality) -> (&EncodingState, Bitrate) {
        if let Some((carrier, encoding, sizes)) = self.svc_encoding() {
            return (encoding, sizes.part(encoding.bitrate(now, carrier), size));
        }
        let encoding = self.encodings.at(size);
        (encoding, encoding.bitrate(now, size))
    }

    /// The encoding to forward for a resolution, and its highest spatial layer to forward.
    pub(crate) fn source_of(&self, size: Quality, view: &ViewSettings) -> (Quality, u8) {
        let Some((carrier, _, sizes)) = self.svc_encoding() else { return (size, SPATIAL_ALL) };
        // A viewer of the highest available layer gets higher ones as soon as they appear, if it
        // wants them.
        let is_largest = size.index() >= sizes.top;
        let wanted = self.covering(view.size, view.quality_max);
        let largest = if is_largest { size.max(wanted) } else { size };
        match largest {
            Quality::Low => (carrier, 0),
            Quality::Medium => (carrier, 1),
            Quality::High => (carrier, SPATIAL_ALL),
        }
    }
}

//! What a node has sent and not yet reported. Pure.

use std::collections::BTreeMap;

use state_library::library::{AssetPlays, Plays};

/// Most assets with counts that wait for a report.
const ASSETS_MAX: usize = 65_536;
/// Most assets of one report.
const REPORT_ASSETS_MAX: usize = 1_024;

/// The counts, by asset.
#[derive(Debug, Default)]
pub(super) struct Tally(BTreeMap<String, AssetPlays>);

impl Tally {
    /// Returns whether there was room.
    pub(super) fn add(&mut self, library: &str, asset: &str, plays: Plays) -> bool {
        if let Some(counted) = self.0.get_mut(asset) {
            counted.plays += plays;
            return true;
        }
        let has_room = self.0.len() < ASSETS_MAX;
        if has_room {
            let counted = AssetPlays { library: library.into(), asset: asset.into(), plays };
            self.0.insert(asset.into(), counted);
        }
        has_room
    }

    /// Takes all counts, in parts that each make a report.
    pub(super) fn take(&mut self) -> Vec<Vec<AssetPlays>> {
        let all: Vec<_> = std::mem::take(&mut self.0).into_values().collect();
        all.chunks(REPORT_ASSETS_MAX).map(<[_]>::to_vec).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::{ASSETS_MAX, Plays, REPORT_ASSETS_MAX, Tally};

    #[test]
    fn a_full_tally_goes_on_counting_its_assets_and_refuses_others() {
        let (mut tally, once) = (Tally::default(), Plays { count: 1, duration_ms: 2, bytes: 3 });
        assert!((0..ASSETS_MAX).all(|number| tally.add("", &number.to_string(), once)));
        assert_eq!([tally.add("", "0", once), tally.add("", "other", once)], [true, false]);
        let parts = tally.take();
        assert_eq!(parts.len(), ASSETS_MAX / REPORT_ASSETS_MAX);
        assert_eq!(parts[0][0].plays, Plays { count: 2, duration_ms: 4, bytes: 6 });
        assert!(tally.take().is_empty());
    }
}

//! AV1 dependency descriptor parser (AV1 RTP specification 1.0 appendix A.8): a frame's layer.
//!
//! Descriptors refer to a template in a structure sent with key frames. Only the leading part of
//! the structure, which identifies layers, is parsed.

use proto::bits::Bits;

/// Most templates, and most targets for decoding, that a structure has.
const TEMPLATES_MAX: usize = 64;
const TARGETS_MAX: usize = 32;

/// Where a packet stands among the layers of its stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LayerIndex {
    /// First packet of a frame, which is one spatial layer of a temporal unit.
    pub starts: bool,
    /// Last packet of a frame.
    pub ends: bool,
    /// Spatial layer, 0..=3.
    pub spatial: u8,
    /// Temporal layer, 0..=7.
    pub temporal: u8,
    /// From this frame on, all temporal layers of its spatial layer can be decoded.
    pub switch_up: bool,
}

/// What the templates of a stream's newest structure say.
#[derive(Clone, Debug, Default)]
pub struct Templates {
    /// Id of the first one.
    offset: u8,
    all: Vec<Template>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Template {
    spatial: u8,
    temporal: u8,
    switch_up: bool,
}

impl Templates {
    /// Reads a packet's descriptor, and the structure if one came with it. `None`, and nothing
    /// changes: it is cut, or needs a structure that did not come.
    pub fn read(&mut self, descriptor: &[u8]) -> Option<LayerIndex> {
        let mut bits = Bits::new(descriptor);
        let (starts, ends) = (bits.bit()?, bits.bit()?);
        let (id, _frame) = (bits.byte(6)?, bits.skip(16)?);
        let (mut has_own_targets, mut fresh) = (false, None);
        if descriptor.len() > 3 {
            let has_structure = bits.bit()?;
            let _has_active_targets = bits.bit()?;
            has_own_targets = bits.bit()?;
            bits.skip(2)?;
            if has_structure {
                fresh = Some(Self::structure(&mut bits)?);
            }
        }
        let Template { spatial, temporal, switch_up } =
            fresh.as_ref().unwrap_or(self).template(id)?;
        if let Some(fresh) = fresh {
            *self = fresh;
        }
        Some(LayerIndex {
            starts,
            ends,
            spatial,
            temporal,
            switch_up: switch_up && !has_own_targets,
        })
    }

    fn template(&self, id: u8) -> Option<Template> {
        self.all.get(usize::from(id.wrapping_sub(self.offset) % 64)).copied()
    }

    fn structure(bits: &mut Bits<'_>) -> Option<Self> {
        let offset = bits.byte(6)?;
        let targets = usize::from(bits.byte(5)?) + 1;
        let mut all = Vec::new();
        let mut next = Template::default();
        loop {
            all.push(next);
            match bits.byte(2)? {
                0 => {}
                1 => next.temporal += 1,
                2 => (next.spatial, next.temporal) = (next.spatial + 1, 0),
                _ => break,
            }
            if all.len() == TEMPLATES_MAX || next.spatial > 3 || next.temporal > 7 {
                return None;
            }
        }
        // How a decoder of each target takes a frame: 0 not at all, 1 and nothing needs it, 2 and
        // may begin with it, 3 and others need it.
        let mut taken = [[0; TARGETS_MAX]; TEMPLATES_MAX];
        for taken in taken.iter_mut().take(all.len()) {
            for how in taken.iter_mut().take(targets) {
                *how = bits.byte(2)?;
            }
        }
        // The highest layer that each target has.
        let mut reach = [None; TARGETS_MAX];
        for (target, reach) in reach.iter_mut().enumerate().take(targets) {
            let of = all.iter().zip(&taken).filter(|(_, how)| how.get(target) != Some(&0));
            *reach = of.map(|(template, _)| (template.spatial, template.temporal)).max();
        }
        for (template, taken) in all.iter_mut().zip(&taken) {
            // The largest target of the frame's own spatial layer has every temporal layer of it.
            let own = reach
                .iter()
                .zip(taken)
                .filter(|(reach, _)| reach.is_some_and(|(spatial, _)| spatial == template.spatial));
            template.switch_up =
                own.max_by_key(|(reach, _)| *reach).is_some_and(|(_, how)| *how == 2);
        }
        Some(Self { offset, all })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Writes bits, first ones first.
    fn packed(fields: &[(u32, u32)]) -> Vec<u8> {
        let bits: Vec<u8> = fields
            .iter()
            .flat_map(|(value, len)| {
                (0..*len).rev().map(move |bit| u8::from(value >> bit & 1 == 1))
            })
            .collect();
        bits.chunks(8)
            .map(|byte| (0..8).fold(0, |all, at| all << 1 | byte.get(at).unwrap_or(&0)))
            .collect()
    }

    /// The first packet of a key frame of two spatial layers with two temporal layers each, as
    /// browsers send `L2T2`; templates from id 60 on.
    fn key() -> Vec<u8> {
        let head = [(1, 1), (0, 1), (60, 6), (7, 16), (0b10000, 5), (60, 6), (3, 5)];
        // S0T0, S0T0, S0T1, S1T0, S1T0, S1T1.
        let layers = [(0, 2), (1, 2), (2, 2), (0, 2), (1, 2), (3, 2)];
        let taken = [
            0b10_10_10_10,
            0b10_10_11_11,
            0b00_01_00_11,
            0b00_00_10_10,
            0b00_00_10_10,
            0b00_00_00_01,
        ];
        let taken = taken.map(|each| (each, 8));
        packed(&[&head[..], &layers, &taken].concat())
    }

    fn later(id: u32) -> Vec<u8> {
        packed(&[(0, 1), (1, 1), (id, 6), (8, 16)])
    }

    #[test]
    fn layers_are_those_of_the_template() {
        let mut templates = Templates::default();
        let first = templates.read(&key()).unwrap();
        assert_eq!((first.starts, first.ends, first.spatial, first.temporal), (true, false, 0, 0));
        // Ids go on at 0 behind 63.
        for (id, layer, switch_up) in
            [(61, (0, 0), true), (62, (0, 1), false), (0, (1, 0), true), (1, (1, 1), false)]
        {
            let place = templates.read(&later(id)).unwrap();
            assert_eq!((place.spatial, place.temporal), layer, "{id}");
            assert_eq!(place.switch_up, switch_up, "{id}");
            assert!(place.ends && !place.starts);
        }
    }

    #[test]
    fn nothing_is_known_without_a_structure_or_beyond_it() {
        let mut templates = Templates::default();
        assert_eq!(templates.read(&later(60)), None);
        templates.read(&key()).unwrap();
        assert_eq!(templates.read(&later(2)), None);
    }

    #[test]
    fn a_cut_descriptor_is_refused_and_changes_nothing() {
        let whole = key();
        let mut templates = Templates::default();
        templates.read(&whole).unwrap();
        for len in (0..whole.len()).filter(|len| *len != 3) {
            assert_eq!(templates.read(&whole[..len]), None, "{len}");
        }
        assert!(templates.read(&later(1)).is_some());
    }
}

//! The accent colours that follow from an operator's colour: as near to it as stays readable.

/// The least contrast of text (WCAG 2.2, 1.4.3).
const CONTRAST_MIN: f64 = 4.5;
/// The darkest ground under the accent by day, `--raised-hover` of `web/src/design/tokens.css`.
const LIGHT_GROUND: Colour = Colour([0xdc, 0xe2, 0xe8]);
/// The lightest ground under it by night, likewise.
const DARK_GROUND: Colour = Colour([0x36, 0x3f, 0x47]);
const BLACK: Colour = Colour([0; 3]);
const WHITE: Colour = Colour([0xff; 3]);
/// How far a pointer moves a button's colour further away from the ground.
const HOVER_PERCENT: u16 = 18;

/// Red, green and blue in sRGB.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Colour([u8; 3]);

impl Colour {
    /// Reads `#rrggbb`.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let digits = text.strip_prefix('#')?;
        if digits.len() != 6 || !digits.bytes().all(|digit| digit.is_ascii_hexdigit()) {
            return None;
        }
        let [_, red, green, blue] = u32::from_str_radix(digits, 16).ok()?.to_be_bytes();
        Some(Self([red, green, blue]))
    }

    /// The style sheet that makes it the accent of the pages, by day and by night.
    pub(super) fn style(self) -> String {
        let accents = |ground: Self, away: Self, words: Self| {
            let accent = self.readable_on(ground, away);
            let hover = accent.towards(away, HOVER_PERCENT);
            format!("{{--accent:{accent};--accent-hover:{hover};--on-accent:{words}}}")
        };
        let day = accents(LIGHT_GROUND, BLACK, WHITE);
        let night = accents(DARK_GROUND, WHITE, BLACK);
        format!(":root{day}@media (prefers-color-scheme:dark){{:root{night}}}.dark-scheme{night}")
    }

    /// The first colour on the way to `away` that stands out from `ground`, on the side of `away`.
    fn readable_on(self, ground: Self, away: Self) -> Self {
        let mut way = (0..100).map(|percent| self.towards(away, percent));
        way.find(|colour| colour.contrast(ground) >= CONTRAST_MIN).unwrap_or(away)
    }

    fn towards(self, other: Self, percent: u16) -> Self {
        let mut mixed = self.0;
        for (own, other) in mixed.iter_mut().zip(other.0) {
            let sum = u16::from(*own) * (100 - percent) + u16::from(other) * percent;
            *own = u8::try_from(sum / 100).unwrap_or(u8::MAX);
        }
        Self(mixed)
    }

    /// From 1 to 21 (WCAG 2.2, "contrast ratio").
    fn contrast(self, other: Self) -> f64 {
        let ratio = (self.luminance() + 0.05) / (other.luminance() + 0.05);
        ratio.max(ratio.recip())
    }

    /// From 0 to 1 (WCAG 2.2, "relative luminance").
    fn luminance(self) -> f64 {
        let [red, green, blue] = self.0.map(|channel| match f64::from(channel) / 255.0 {
            share if share <= 0.04045 => share / 12.92,
            share => ((share + 0.055) / 1.055).powf(2.4),
        });
        0.2126 * red + 0.7152 * green + 0.0722 * blue
    }
}

impl std::fmt::Display for Colour {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let [red, green, blue] = self.0;
        write!(f, "#{red:02x}{green:02x}{blue:02x}")
    }
}

#[cfg(test)]
mod tests {
    use super::{BLACK, CONTRAST_MIN, Colour, DARK_GROUND, LIGHT_GROUND, WHITE};

    #[test]
    fn every_colour_gives_accents_that_can_be_read_and_written_on() {
        let steps = || (0..=u8::MAX).step_by(51);
        for red in steps() {
            for (green, blue) in steps().flat_map(|green| steps().map(move |blue| (green, blue))) {
                let day = Colour([red, green, blue]).readable_on(LIGHT_GROUND, BLACK);
                let night = Colour([red, green, blue]).readable_on(DARK_GROUND, WHITE);
                let pairs =
                    [(day, LIGHT_GROUND), (day, WHITE), (night, DARK_GROUND), (night, BLACK)];
                for (accent, other) in pairs {
                    assert!(accent.contrast(other) >= CONTRAST_MIN, "{accent} with {other}");
                }
            }
        }
    }

    #[test]
    fn a_readable_colour_stays_as_it_is() {
        assert!(Colour::parse("#7A1FA2").unwrap().style().starts_with(":root{--accent:#7a1fa2;"));
    }
}

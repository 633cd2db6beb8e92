//! Text rasterisation into alpha masks.
//!
//! Only Arabic is shaped: the scripts of India lack their ligatures, and a joined emoji is drawn as
//! its parts.

use std::{
    cell::OnceCell,
    fs::File,
    io::{self, Read as _},
};

use ab_glyph::{Font as _, FontArc, FontVec, Glyph, OutlinedGlyph, Point, PxScale, ScaleFont as _};
use live_core::mix::{Mask, even};

use crate::right_to_left;

/// Latin, Greek and Cyrillic; see `font/LICENCE`.
const LETTERS: &[u8] = include_bytes!("../font/names.ttf");
/// Where Debian puts fonts with the other scripts, the smallest first: what a name needs is then
/// found by reading the least. Hebrew, Arabic and Georgian; those of India, Thailand and Ethiopia;
/// Chinese, Japanese and Korean, in two sizes. Emoji come last, because their font also has a few
/// Chinese and Japanese letters, in another style.
const MORE: [&str; 5] = [
    "/usr/share/fonts/truetype/dejavu/DejaVuSans.ttf",
    "/usr/share/fonts/truetype/freefont/FreeSerif.ttf",
    "/usr/share/fonts/truetype/wqy/wqy-microhei.ttc",
    "/usr/share/fonts/opentype/noto/NotoSansCJK-Regular.ttc",
    "/usr/share/fonts/truetype/ancient-scripts/Symbola_hint.ttf",
];
/// Longest line that is drawn, in letters.
const LETTERS_MAX: usize = 128;

/// Everything that letters are drawn with.
pub(crate) struct Fonts {
    own: Option<FontArc>,
    more: Vec<LazyFont>,
}

/// A font that is open and not read before a name needs it: several megabytes, of which most mixes
/// need none.
struct LazyFont {
    file: File,
    bytes: usize,
    font: OnceCell<Option<FontArc>>,
}

impl Fonts {
    /// Finds the fonts there are. Must be called while files can be opened; later they can only be
    /// read.
    pub(crate) fn open() -> Self {
        let own = FontArc::try_from_slice(LETTERS);
        let own = own.inspect_err(|error| tracing::error!(%error, "the font cannot be read")).ok();
        let more = MORE.iter().filter_map(|path| LazyFont::open(path).ok());
        Self { own, more: more.collect() }
    }

    /// Draws a line `height` pixels high and at most `width` wide; what does not fit is left out.
    /// Empty where there is nothing to draw.
    pub(crate) fn line(&self, text: &str, height: u32, width: u32) -> Mask {
        let scale = PxScale::from(height as f32);
        let Some(ascent) = self.own.as_ref().map(|own| own.as_scaled(scale).ascent()) else {
            return Mask::default();
        };
        let advance =
            |font: &FontArc, letter| font.as_scaled(scale).h_advance(font.glyph_id(letter));

        // A text is cut at its end, on whichever side that is drawn.
        let letters = text.chars().filter(|letter| !is_skin_tone(*letter));
        let letters: Vec<char> = letters.take(LETTERS_MAX).collect();
        let mut letters = right_to_left::join(&letters, &|form| self.font(form).is_some());
        let mut used = 0.0;
        letters.retain(|&letter| {
            used += self.font(letter).map_or(0.0, |font| advance(font, letter));
            used <= width as f32
        });

        let mut right = 0.0;
        let mut drawn = Vec::new();
        for letter in right_to_left::visual_order(&letters) {
            let Some(font) = self.font(letter) else { continue };
            let position = Point { x: right, y: ascent };
            drawn.extend(font.outline_glyph(Glyph { id: font.glyph_id(letter), scale, position }));
            right += advance(font, letter);
        }
        mask(&drawn, even(whole(right.ceil()).min(width) + 1), even(height + 1))
    }

    /// The first font that has a letter.
    fn font(&self, letter: char) -> Option<&FontArc> {
        let has = |font: &&FontArc| font.glyph_id(letter).0 != 0;
        let more = self.more.iter().filter_map(LazyFont::font);
        self.own.iter().chain(more).find(has)
    }
}

impl LazyFont {
    fn open(path: &str) -> io::Result<Self> {
        let file = File::open(path)?;
        let bytes = usize::try_from(file.metadata()?.len()).unwrap_or(0);
        Ok(Self { file, bytes, font: OnceCell::new() })
    }

    fn font(&self) -> Option<&FontArc> {
        self.font.get_or_init(|| self.read()).as_ref()
    }

    fn read(&self) -> Option<FontArc> {
        let mut bytes = Vec::with_capacity(self.bytes);
        let read = (&self.file).read_to_end(&mut bytes);
        read.inspect_err(|error| tracing::warn!(%error, "a font cannot be read")).ok()?;
        FontVec::try_from_vec_and_index(bytes, 0).ok().map(FontArc::new)
    }
}

/// Without shaping, a skin tone would be drawn as a box of its own after its emoji.
const fn is_skin_tone(letter: char) -> bool {
    matches!(letter, '\u{1f3fb}'..='\u{1f3ff}')
}

fn mask(glyphs: &[OutlinedGlyph], width: u32, height: u32) -> Mask {
    if glyphs.is_empty() {
        return Mask::default();
    }
    let mut coverage = vec![0; (width * height) as usize];
    for glyph in glyphs {
        let from = glyph.px_bounds().min;
        glyph.draw(|x, y, cover| {
            let (x, y) = (whole(from.x + x as f32), whole(from.y + y as f32));
            let pixel = coverage.get_mut((y * width + x) as usize).filter(|_| x < width);
            if let Some(pixel) = pixel {
                *pixel = u8::try_from(whole(cover * 255.0)).unwrap_or(u8::MAX).max(*pixel);
            }
        });
    }
    Mask { width, coverage }
}

/// Without its fraction; 0 if negative.
#[expect(clippy::cast_possible_truncation, reason = "pixels of a line of text: far below 2^24")]
fn whole(value: f32) -> u32 {
    value.max(0.0) as u32
}

#[cfg(test)]
mod tests {
    use super::Fonts;

    #[test]
    fn a_line_is_as_wide_as_its_letters_and_stays_in_its_width() {
        let fonts = Fonts::open();
        let (short, long) =
            (fonts.line("Ana", 20, 500), fonts.line("Ana Jovanović, Жана, Ñandú", 20, 500));
        assert!(short.width > 20 && long.width > 4 * short.width, "{} {}", short.width, long.width);
        assert_eq!((short.height(), short.coverage.len()), (20, (short.width * 20) as usize));
        assert!(short.coverage.contains(&255));
        assert!(fonts.line(&"W".repeat(10_000), 20, 100).width <= 100);
        assert_eq!(fonts.line("", 20, 100).coverage.len(), 0);
    }

    #[test]
    fn an_emoji_is_drawn_without_a_box_for_its_variant() {
        let fonts = Fonts::open();
        let drawn = |text| fonts.line(text, 40, 500).coverage;
        for (plain, variant) in [("👍", "👍🏽"), ("🛍", "🛍\u{fe0f}")] {
            assert!(drawn(plain).iter().any(|cover| *cover > 127), "{plain}");
            assert_eq!(drawn(variant), drawn(plain), "{variant}");
        }
    }
}

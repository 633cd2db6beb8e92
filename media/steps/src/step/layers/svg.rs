//! Gives an SVG document the size that its view box implies. Pure.
//!
//! Without one, FFmpeg 5.1 draws it at the size of the view box, but later versions into a square.

use quick_xml::{Reader, events::Event};

/// The document with an absolute `width` and `height` at its root. `None`: it needs no change, or
/// is malformed, which its decoder reports.
pub(super) fn with_size(svg: &str) -> Option<String> {
    let mut reader = Reader::from_str(svg);
    let root = loop {
        match reader.read_event().ok()? {
            Event::Start(root) => break root,
            Event::Eof => return None,
            _ => {}
        }
    };

    let mut tag = format!("<{}", root.name().0);
    let mut width = None;
    let mut height = None;
    let mut view_box = None;
    for attribute in root.attributes() {
        let attribute = attribute.ok()?;
        let name = attribute.key.0;
        let value = &*attribute.value;
        match name {
            "width" => width = Length::absolute(value),
            "height" => height = Length::absolute(value),
            _ => {
                if name == "viewBox" {
                    view_box = view_box_size(value);
                }
                // The value is still escaped, and so has at most one kind of quotes.
                let quote = if value.contains('"') { '\'' } else { '"' };
                tag += &format!(" {name}={quote}{value}{quote}");
            }
        }
    }

    let [box_width, box_height] = view_box?;
    let (scale, unit) = match (width, height) {
        (Some(_), Some(_)) => return None,
        (Some(width), None) => (width.number / box_width, width.unit),
        (None, Some(height)) => (height.number / box_height, height.unit),
        (None, None) => (1.0, String::new()),
    };
    let [width, height] = [box_width, box_height].map(|side| format!("{}{unit}", side * scale));

    let end = usize::try_from(reader.buffer_position()).ok()?;
    let before = svg.get(..end.checked_sub(root.len() + "<>".len())?)?;
    let after = svg.get(end..)?;
    Some(format!("{before}{tag} width=\"{width}\" height=\"{height}\">{after}"))
}

/// Such as `8`, `8px` or `2.5cm`.
struct Length {
    number: f64,
    unit: String,
}

impl Length {
    /// `None`: it is a percentage, or `auto`.
    fn absolute(text: &str) -> Option<Self> {
        let text = text.trim();
        let number = text.trim_end_matches(|character: char| character.is_ascii_alphabetic());
        Some(Self { number: number.parse().ok()?, unit: text.strip_prefix(number)?.to_owned() })
    }
}

/// The last two of its four numbers.
fn view_box_size(text: &str) -> Option<[f64; 2]> {
    let is_separator = |character: char| character == ',' || character.is_whitespace();
    let mut numbers = text.split(is_separator).filter(|word| !word.is_empty()).skip(2);
    let mut side = || numbers.next()?.parse::<f64>().ok().filter(|side| *side > 0.0);
    Some([side()?, side()?])
}

#[cfg(test)]
mod tests {
    use super::with_size;

    #[test]
    fn missing_and_relative_sides_come_from_the_view_box() {
        for (given, size) in [
            ("", r#"width="4" height="2""#),
            (r#" width="100%" height="auto""#, r#"width="4" height="2""#),
            (r#" width="3cm""#, r#"width="3cm" height="1.5cm""#),
            (" height='8' ", r#"width="16" height="8""#),
        ] {
            let document = |attributes: &str| {
                format!(r#"<!-- <svg> --><svg id='"é' viewBox="1,1 4 2"{attributes}><g/></svg>"#)
            };
            assert_eq!(with_size(&document(given)), Some(document(&format!(" {size}"))));
        }
    }

    #[test]
    fn a_document_with_a_size_or_without_a_view_box_is_left_alone() {
        assert_eq!(with_size(r#"<svg width="1" height="9" viewBox="0 0 4 2"></svg>"#), None);
        assert_eq!(with_size("<svg></svg>"), None);
        assert_eq!(with_size("no drawing"), None);
    }
}

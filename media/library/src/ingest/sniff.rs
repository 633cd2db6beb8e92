//! The media type of an original, by its first bytes. Whether it plays is for the probe to say.
//! Nothing that a browser would run has a type here. Pure.

/// Bytes that decide.
pub(crate) const HEAD_BYTES: u64 = 512;
const TS_PACKET_BYTES: usize = 188;

/// A media type, and the usual extension of its files.
pub(crate) type Format = (&'static str, &'static str);

pub(crate) fn format_of(head: &[u8]) -> Format {
    let has = |at: usize, mark: &[u8]| head.get(at..).is_some_and(|rest| rest.starts_with(mark));
    let is_ts =
        |first: usize, packet: usize| (0..3).all(|number| has(first + number * packet, b"G"));
    match head {
        _ if has(4, b"ftyp") => of_brand(head.get(8..12).unwrap_or_default()),
        _ if [b"moov", b"mdat", b"wide"].iter().any(|kind| has(4, *kind)) => {
            ("video/quicktime", "mov")
        }
        [0x1A, 0x45, 0xDF, 0xA3, rest @ ..]
            if rest.windows(4).take(64).any(|kind| kind == b"webm") =>
        {
            ("video/webm", "webm")
        }
        [0x1A, 0x45, 0xDF, 0xA3, ..] => ("video/matroska", "mkv"),
        [b'F', b'L', b'V', 1, ..] => ("video/x-flv", "flv"),
        [0x30, 0x26, 0xB2, 0x75, ..] => ("video/x-ms-asf", "wmv"),
        [0, 0, 1, 0xBA | 0xB3, ..] => ("video/mpeg", "mpg"),
        [0x06, 0x0E, 0x2B, 0x34, ..] => ("application/mxf", "mxf"),
        _ if has(0, b"RIFF") && has(8, b"AVI ") => ("video/x-msvideo", "avi"),
        _ if has(0, b"RIFF") && has(8, b"WAVE") => ("audio/wav", "wav"),
        _ if has(0, b"RIFF") && has(8, b"WEBP") => ("image/webp", "webp"),
        _ if has(0, b"OggS") && head.windows(7).any(|codec| codec == b"\x80theora") => {
            ("video/ogg", "ogv")
        }
        _ if has(0, b"OggS") => ("audio/ogg", "ogg"),
        _ if has(0, b"FORM") && has(8, b"AIF") => ("audio/aiff", "aiff"),
        _ if has(0, b"fLaC") => ("audio/flac", "flac"),
        _ if has(0, b"\x89PNG") => ("image/png", "png"),
        _ if has(0, b"GIF8") => ("image/gif", "gif"),
        [0xFF, 0xD8, 0xFF, ..] => ("image/jpeg", "jpg"),
        [0xFF, 0xF0 | 0xF1 | 0xF8 | 0xF9, ..] => ("audio/aac", "aac"),
        [b'I', b'D', b'3', ..] | [0xFF, 0xE2 | 0xE3 | 0xF2 | 0xF3 | 0xFA | 0xFB, ..] => {
            ("audio/mpeg", "mp3")
        }
        _ if is_ts(0, TS_PACKET_BYTES) || is_ts(4, TS_PACKET_BYTES + 4) => ("video/mp2t", "ts"),
        _ => ("application/octet-stream", "bin"),
    }
}

fn of_brand(brand: &[u8]) -> Format {
    match brand {
        b"qt  " => ("video/quicktime", "mov"),
        b"M4A " | b"M4B " => ("audio/mp4", "m4a"),
        b"avif" | b"avis" => ("image/avif", "avif"),
        b"heic" | b"heix" | b"mif1" => ("image/heic", "heic"),
        _ => ("video/mp4", "mp4"),
    }
}

#[cfg(test)]
mod tests {
    use super::format_of;

    #[test]
    fn content_decides_and_markup_has_no_type() {
        for (head, extension) in [
            (&b"\0\0\0\x20ftypisom"[..], "mp4"),
            (b"\0\0\0\x14ftypqt  ", "mov"),
            (b"\x1A\x45\xDF\xA3\x9F\x42\x82\x84webm", "webm"),
            (&[b'G'; 400], "ts"),
            (b"Good morning", "bin"),
            (b"<svg onload=alert(1)>", "bin"),
            (b"", "bin"),
        ] {
            assert_eq!(format_of(head).1, extension);
        }
    }
}

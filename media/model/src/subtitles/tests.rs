//! Files as people save them, and the WebVTT or the refusal that each gives.

use encoding_rs::{BIG5, Encoding, GBK, ISO_2022_JP, SHIFT_JIS, WINDOWS_1250, WINDOWS_1251};

use crate::subtitles::{EncodingHints, to_subtitles, to_webvtt};

const TIMES: &str = "00:00:01.000 --> 00:00:02.000";

/// The WebVTT behind its header, or the refusal.
fn converted_with(file: &[u8], hints: EncodingHints<'_>) -> String {
    match to_webvtt(file, hints) {
        Ok(webvtt) => {
            let again = to_webvtt(webvtt.as_bytes(), EncodingHints::default());
            assert_eq!(again.as_ref(), Ok(&webvtt), "a second conversion changes it");
            webvtt.strip_prefix("WEBVTT\n\n").unwrap().trim_end().to_owned()
        }
        Err(error) => error.to_string(),
    }
}

fn converted(file: &str) -> String {
    converted_with(file.as_bytes(), EncodingHints::default())
}

fn srt(text: &str) -> String {
    format!("1\r\n00:00:01,000 --> 00:00:02,000\r\n{text}\r\n")
}

fn ttml(root: &str, body: &str) -> String {
    converted(&format!(
        "<?xml version='1.0'?>\n<tt xmlns='http://www.w3.org/ns/ttml' {root}>\n{body}</tt>"
    ))
}

#[test]
fn utf_32_is_read_with_or_without_a_byte_order_mark() {
    let hints = EncodingHints::default();
    for mark in ["", "\u{feff}"] {
        for to_bytes in [u32::to_le_bytes, u32::to_be_bytes] {
            let text = format!("{mark}{}", srt("Olá 🎬"));
            let mut file: Vec<u8> = text.chars().map(u32::from).flat_map(to_bytes).collect();
            assert_eq!(converted_with(&file, hints), format!("{TIMES}\nOlá 🎬"));

            file.extend(to_bytes(0xD800));
            assert_eq!(converted_with(&file, hints), "line 4: the text is not valid UTF-32");
        }
    }
}

#[test]
fn the_timestamp_map_of_another_stream_is_dropped() {
    let map = "X-TIMESTAMP-MAP=MPEGTS:900000,LOCAL:00:00:00.000";
    let cue = format!("{TIMES}\nX-TIMESTAMP-MAP is a header");
    assert_eq!(converted(&format!("WEBVTT\n{map}\n\n{cue}\n")), cue);
}

#[test]
fn srt_in_utf_8_or_utf_16_becomes_webvtt() {
    let file = "\u{feff}1\r\n0:00:01,5 --> 00:00:03,000 X1:10\r\n{\\an8}<I>Tom</I> & \
        <font color=\"red\">Jerry</font>\r\n42\r\n\r\n\r\n2\r\n00:00:04,000-->00:00:05,000\r\na --> b\r\n";
    let expected = "00:00:01.500 --> 00:00:03.000\n<i>Tom</i> &amp; Jerry\n42\n\n\
        00:00:04.000 --> 00:00:05.000\na --&gt; b";
    assert_eq!(converted(file), expected);

    let little: Vec<u8> = file.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let unmarked_big: Vec<u8> = file.encode_utf16().skip(1).flat_map(u16::to_be_bytes).collect();
    for utf_16 in [little, unmarked_big] {
        assert_eq!(converted_with(&utf_16, EncodingHints::default()), expected);
    }
}

#[test]
fn the_markup_of_srt_is_not_shown_and_what_resembles_it_is() {
    for (given, expected) in [
        ("It&#39;s &quot;salt&quot; &amp; caf&eacute;&#146;s", "It's \"salt\" &amp; caf&eacute;’s"),
        ("a<br>b<BR />c\\Nd<br><br>e", "a\nb\nc\nd\ne"),
        ("<s>a</s> <span style=\"x\">b</span> <em>c</em>", "a b <i>c</i>"),
        ("<Ada> 1 < 2, <i think so>", "&lt;Ada&gt; 1 &lt; 2, &lt;i think so&gt;"),
        ("<font is nice {\\ or not", "&lt;font is nice {\\ or not"),
        ("R&D; C:\\home &#60;b&#62;", "R&amp;D; C:\\home &lt;b&gt;"),
        ("one\n\ntwo\n12:30 -> 13:00", "one\ntwo\n12:30 -&gt; 13:00"),
    ] {
        assert_eq!(converted(&srt(given)), format!("{TIMES}\n{expected}"));
    }
}

#[test]
fn a_tag_that_is_a_word_is_shown_and_a_style_that_is_left_open_is_not() {
    for (given, expected) in [
        ("Then add a <span> and a <p>.", "Then add a &lt;span&gt; and a &lt;p&gt;."),
        ("<div> is a block", "&lt;div&gt; is a block"),
        ("End with </a>", "End with &lt;/a&gt;"),
        ("<i>Use <b>, not <font>.</i>", "<i>Use &lt;b&gt;, not &lt;font&gt;.</i>"),
        ("<font color=red>one\ntwo</font> <i>three", "one\ntwo <i>three"),
        ("<font color=red><i>one <i>", "<i>one <i>"),
    ] {
        assert_eq!(converted(&srt(given)), format!("{TIMES}\n{expected}"));
        assert!(given.ends_with("<i>") || warnings(&srt(given)).is_empty(), "{given}");
    }
}

fn warnings(file: &str) -> Vec<String> {
    to_subtitles(file.as_bytes(), EncodingHints::default(), Some(5_000)).unwrap().warnings
}

#[test]
fn text_that_viewers_do_not_get_is_named_once_for_each_cause() {
    for (file, expected) in [
        (
            srt("Write\n<p>Hi</p>"),
            "line 4: \"<p>\" is read as markup; to show a tag, write &lt; for its < (2 such places)",
        ),
        (srt("A <br> breaks"), "line 3: \"<br>\" is read as markup"),
        (srt("<b> is bold"), "line 3: \"<b>\" is read as markup"),
        (srt("Between <b> and </b> it is bold"), "line 3: \"<b>\" is read as markup"),
        (format!("WEBVTT\n\nLost\n\n{TIMES}\nA\n\nNOTE kept"), "line 3: \"Lost\" is not shown"),
        (srt("A") + "\n2\n0:00:05,0 --> 0:00:06,0\nLate", "\"Late\" is not shown"),
        (
            "[Events]\nDialogue: 0,0:00:01.00,0:00:02.00,A,,0,0,0,,f {x}".into(),
            "line 2: \"{x}\" is a comment",
        ),
    ] {
        let warnings = warnings(&file);
        assert!(matches!(&warnings[..], [only] if only.starts_with(expected)), "{warnings:?}");
    }
}

#[test]
fn a_cue_that_was_shifted_before_0_begins_at_0() {
    for start in ["-00:00:00,400", "00:00:-1,600", "00:00:00,-400"] {
        let file = format!("1\n{start} --> 00:00:01,500\nFirst\n");
        assert_eq!(converted(&file), "00:00:00.000 --> 00:00:01.500\nFirst");
    }
}

#[test]
fn a_thousand_milliseconds_are_a_second_and_other_long_fractions_are_decimals() {
    let file = "1\n00:00:59,1000 --> 00:01:02,100000\nFirst\n";
    assert_eq!(converted(file), "00:01:00.000 --> 00:01:02.100\nFirst");
}

#[test]
fn the_numbers_of_srt_are_no_text_however_its_lines_are_spaced() {
    let file =
        "1\n00:00:03,000 --> 00:00:04,000\nB\n\n\u{feff}2\n00:00:01,000 --> 00:00:02,000\nA\n";
    let expected = format!("{TIMES}\nA\n\n00:00:03.000 --> 00:00:04.000\nB");
    for file in [file.to_owned(), file.replace('\n', "\r\r\n"), file.replace("\n\n", "\n")] {
        assert_eq!(converted(&file), expected);
    }
}

#[test]
fn webvtt_keeps_its_notes_ids_settings_and_markup() {
    let blocks = format!(
        "STYLE\n::cue(.a) {{ color: red }}\n\nintro\n{TIMES} line:0\n<v Ada>Hi<00:00:01.500><c.a> you</c>\n\n\
         NOTE a --> b\n\n{TIMES}\n<i.loud>Ho</i> &amp; ho"
    );
    assert_eq!(converted(&format!("WEBVTT\n\n{blocks}\n")), blocks);
}

#[test]
fn webvtt_keeps_the_text_that_browsers_would_drop() {
    for (given, expected) in [
        (" \ngood morning", "good morning"),
        ("one\n\ntwo", "one\ntwo"),
        ("a --> b", "a --&gt; b"),
        ("1 < 2<br>3", "1 &lt; 2\n3"),
    ] {
        let file = format!("WEBVTT\n{TIMES}\n{given}\n \nid\n{TIMES}\nnext\n");
        assert_eq!(converted(&file), format!("{TIMES}\n{expected}\n\nid\n{TIMES}\nnext"));
    }
}

#[test]
fn a_wrong_file_is_refused_with_its_line() {
    let second = |timing: &str| format!("{}\n2\n{timing}\nB\n", srt("A"));
    for (file, expected) in [
        ("1\n00:00:05,000 --> 00:00:01,000\nx".into(), "line 2: the cue ends"),
        ("WEBVTT\n\n00:61.000 --> 01:02.000\nx".into(), "line 3: times"),
        (format!("WEBVTT\n\n{TIMES}\nA\n\n00:03.000 -> 00:04.000\nB"), "line 6: times"),
        (second("00:00:03,000 -> 00:00:04,000"), "line 6: times"),
        (format!("{}2\n00:00:03,000 -> 00:00:04,000\nB", srt("A")), "line 5: times"),
        (second("--> 00:00:04,000"), "line 6: times"),
        (second("No times"), "line 6: times"),
        (format!("Lost words\n\n{}", srt("A")), "line 1: the text has no times"),
        ("hello".into(), "the file has no cue"),
        ("<html><p>hello</p></html>".into(), "the file has no cue"),
        ("[Events]\nDialogue: 0,0:00:01.00,soon,A,,0,0,0,,x".into(), "line 2: times"),
        ("<tt>\n<body><p begin='1s'>x</p></body></tt>".into(), "line 2: the text needs end"),
        ("<tt><body>\n<p begin='1s' end='2s'>x</p>".into(), "line 2: the document is cut off"),
    ] {
        let refusal = converted(&file);
        assert!(refusal.starts_with(expected), "{file}: {refusal}");
    }
}

#[test]
fn legacy_encodings_are_detected() {
    let texts: [(&'static Encoding, &str, &str); 7] = [
        (encoding_rs::WINDOWS_1252, "", "Café déjà vu, à bientôt"),
        (WINDOWS_1250, "cs", "Příliš žluťoučký kůň"),
        (WINDOWS_1251, "", "Доброе утро, как дела?"),
        (GBK, "zh-CN", "你好"),
        (BIG5, "zh-Hant", "早安，歡迎來到港口"),
        (SHIFT_JIS, "ja", "おはようございます"),
        (ISO_2022_JP, "", "おはようございます"),
    ];
    for (encoding, language, text) in texts {
        let hints = EncodingHints { charset: None, language };
        assert_eq!(
            converted_with(&encoding.encode(&srt(text)).0, hints),
            format!("{TIMES}\n{text}")
        );
    }
}

#[test]
fn a_given_charset_decides_unless_the_file_is_utf_8() {
    let read = |text: &[u8], charset| {
        let file = [b"1\n00:00:01,000 --> 00:00:02,000\n", text].concat();
        converted_with(&file, EncodingHints { charset, language: "" }).replace(TIMES, "")
    };
    assert_eq!(read(b"5 \xa4", Some("ISO-8859-15")), "\n5 €");
    assert_eq!(read("Café".as_bytes(), Some("ISO-8859-1")), "\nCafé");
    assert_eq!(read(b"Caf\xe9", Some("utf-8")), "line 3: the text is not valid UTF-8");
    assert!(read(b"Caf\xe9", Some("klingon")).starts_with("the charset is unknown"));

    let damaged = ["déjà vécu\n".as_bytes(), b"Caf\xc3"].concat();
    assert_eq!(read(&damaged, None), "line 4: the text is not valid UTF-8");
}

#[test]
fn ass_gives_its_dialogue_in_order_and_without_commands_or_drawings() {
    let script = "[Script Info]\nTitle: a\n\n[V4+ Styles]\nFormat: Name, Fontname\n\n[Events]\n\
        Format: Start, End, Style, Text\n\
        Dialogue: 0:00:03.00,0:00:04.50,A,{\\pos(1,2)\\i1}One,{\\i0\\blur2} two\\N\\N1 < 2 \\{x\\} {\n\
        Comment: 0:00:01.00,0:00:02.00,A,Not shown\n\
        Dialogue: 0:00:01.00,0:00:02.00,A,{\\p1}m 0 0 l 9 9{\\p0}\n\
        Dialogue: 0:00:01.00,0:00:02.00,A,{a remark}Sign\n\
        Dialogue: 0:00:01.00,0:00:02.00,B,{\\bord3}Sign\n";
    let expected = "Sign\n\n00:00:03.000 --> 00:00:04.500\n<i>One,</i> two\n1 &lt; 2 {x} {";
    assert_eq!(converted(script), format!("{TIMES}\n{expected}"));
}

#[test]
fn ttml_gives_its_paragraphs_with_breaks_and_styles() {
    let body = "<head><metadata><title>Not shown</title></metadata>\
        <styling><style xml:id='a' tts:fontStyle='italic'/></styling></head>\
        <body><div><p begin='00:00:01.000' end='00:00:02.000'>\n  Tom &amp;\n  <span style='a'>Jerry</span>\
        <br/><metadata>no</metadata>R & D&#33;\n</p></div></body>";
    assert_eq!(ttml("", body), format!("{TIMES}\nTom &amp; <i>Jerry</i>\nR &amp; D!"));
}

#[test]
fn the_times_of_ttml_count_in_its_units_and_from_their_containers() {
    for (root, body) in [
        ("", "<p begin='1000ms' dur='1s'>x</p>"),
        ("ttp:tickRate='10000000'", "<p begin='10000000t' end='20000000t'>x</p>"),
        ("ttp:frameRate='50'", "<div begin='00:00:00:25'><p begin='25f' end='1.5s'>x</p></div>"),
        ("", "<div begin='1s' end='2s'><p>x</p></div>"),
        ("", "<div begin='1s' end='2s'><p begin='1s' end='2s'>x</p></div>"),
        ("", "<p><span begin='1s' end='2s'>x</span></p>"),
        ("", "<div timeContainer='seq'><p dur='1s'/><p dur='1s'>x</p></div>"),
    ] {
        assert_eq!(ttml(root, &format!("<body>{body}</body>")), format!("{TIMES}\nx"), "{body}");
    }
}

use std::ops::Range;

use media_sandbox::onnx::Failure;

use super::{
    Area, Found, Legibility, Purpose, Search, ppocr,
    reading::{self, Reading},
    sighting::Sighting,
    tracker::{Ocr, Tracker},
};
use crate::image::Image;

const PLACE: Area = Area { x: 40, y: 60, width: 240, height: 24 };

/// Models that know what the current frame says, and count how often they are asked.
#[derive(Default)]
struct Informed {
    text: &'static str,
    /// What the next reading says instead.
    slip: Option<&'static str>,
    /// Whether a sign beside the line is found and read as a part of it.
    has_sign: bool,
    looks: u32,
    readings: u32,
}

impl Ocr for Informed {
    fn detect(&mut self, _: &Image, _: Range<u32>) -> Result<Vec<Area>, Failure> {
        self.looks += 1;
        let area = if self.has_sign { Area { x: 0, width: 320, ..PLACE } } else { PLACE };
        Ok(if self.text.is_empty() { vec![] } else { vec![area] })
    }

    fn read(&mut self, _: &Image, area: Area) -> Result<Reading, Failure> {
        self.readings += 1;
        if area != PLACE {
            return Ok(read(&format!("Visitors {}", self.text), 1.0));
        }
        Ok(read(self.slip.take().unwrap_or(self.text), 1.0))
    }
}

fn read(text: &str, confidence: f32) -> Reading {
    Reading { text: text.into(), confidence, least_confidence: confidence }
}

/// Moving stripes, under a pattern of 16 by 16 pixels for each letter.
fn frame(sample: u32, text: &str, shift: u32) -> Image {
    let mut frame = Image::black(320, 96);
    for (index, pixel) in (0_u32..).zip(&mut frame.pixels) {
        *pixel = [if (index % 320 + 7 * sample) % 40 < 20 { 60 } else { 130 }; 3];
    }
    for (place, letter) in (0_u32..).zip(text.bytes()) {
        for (x, y) in (0..16_u32).flat_map(|x| (0..16_u32).map(move |y| (x, y))) {
            let seed = u32::from(letter) * 64 + y / 2 * 8 + x / 2;
            let is_white = seed.wrapping_mul(seed).wrapping_mul(2_654_435_761) >> 31 == 1;
            let index = (PLACE.y + 4 + y) * 320 + PLACE.x + 4 + shift + 16 * place + x;
            frame.pixels[index as usize] = [if is_white { 255 } else { 0 }; 3];
        }
    }
    frame
}

/// Follows texts that are shown for so many samples each, and move by `speed` pixels a sample.
fn track(script: &[(&'static str, u32)], speed: u32) -> (Vec<(Range<u32>, String)>, Informed) {
    let mut image = Image::black(320, 96);
    let mut tracker = Tracker::new(Informed::default(), &image, 3, 24);
    let texts = script.iter().flat_map(|(text, samples)| (0..*samples).map(|_| *text));

    let mut seen = Vec::new();
    for (sample, text) in (0..).zip(texts) {
        tracker.ocr.text = text;
        image = frame(sample, text, sample * speed);
        seen.extend(tracker.handle_sample(&image).unwrap());
    }
    seen.extend(tracker.finish(&image).unwrap());
    (seen.into_iter().map(|line| (line.samples, line.text)).collect(), tracker.ocr)
}

#[test]
fn lines_get_their_exact_samples_and_are_read_until_two_readings_agree() {
    let (seen, ocr) = track(&[("", 7), ("good morning", 21), ("how are you", 9), ("", 30)], 0);

    assert_eq!(seen, [(7..28, "good morning".into()), (28..37, "how are you".into())]);
    assert_eq!(ocr.readings, 4);
    assert!(ocr.looks <= 4, "{} looks at 67 samples", ocr.looks);
}

#[test]
fn a_line_ends_when_one_letter_changes_or_a_word_is_added() {
    let (seen, _) = track(&[("go to gate 1", 10), ("go to gate 2", 10)], 0);
    assert_eq!(seen, [(0..10, "go to gate 1".into()), (10..20, "go to gate 2".into())]);

    let (seen, _) = track(&[("one", 10), ("one more", 10)], 0);
    assert_eq!(seen, [(0..10, "one".into()), (10..20, "one more".into())]);
}

const BOATS: &str = "we have boats";

/// Follows [`BOATS`] for 40 samples. From the 20th on it has a small stroke more, and is read as
/// `later`, but for `slips` in the samples that they name. With those, a sign passes.
fn track_stroke(later: &'static str, slips: Range<u32>) -> Vec<(Range<u32>, String)> {
    let mut image = Image::black(320, 96);
    let mut tracker = Tracker::new(Informed::default(), &image, 3, 24);

    let mut seen = Vec::new();
    for sample in 0..40 {
        image = frame(sample, BOATS, 0);
        for y in PLACE.y + 8..PLACE.y + 12 {
            let row = &mut image.pixels[(y * 320 + PLACE.x + 220) as usize..][..8];
            row.fill([0; 3]);
            row[3..5].fill([if sample < 20 { 0 } else { 255 }; 3]);
        }
        tracker.ocr.text = if sample < 20 { BOATS } else { later };
        tracker.ocr.has_sign = slips.contains(&sample);
        tracker.ocr.slip = slips.contains(&sample).then_some("we have boots");
        seen.extend(tracker.handle_sample(&image).unwrap());
    }
    seen.extend(tracker.finish(&image).unwrap());

    let lines = found(Purpose::ReadSubtitles, None, &seen).lines;
    lines.into_iter().map(|line| (line.samples, line.text)).collect()
}

#[test]
fn a_few_new_strokes_make_a_new_line_if_it_keeps_reading_otherwise() {
    for later in ["we have goats", "we have boats?"] {
        assert_eq!(track_stroke(later, 0..0), [(0..20, BOATS.into()), (20..40, later.into())]);
    }
}

#[test]
fn a_misreading_that_passes_does_not_split_a_line() {
    for slips in [0..0, 20..23, 20..25] {
        assert_eq!(track_stroke(BOATS, slips), [(0..40, BOATS.into())]);
    }
}

#[test]
fn steady_lines_that_resemble_each_other_are_cues_of_their_own() {
    let pairs = [
        ("I can go with you tomorrow.", "I can't go with you tomorrow."),
        ("He is waiting at the door.", "She is waiting at the door."),
        ("We have 15 boats.", "We have 150 boats."),
        ("You are leaving.", "You are leaving?"),
        ("他明天早上会在车站门口等你", "她明天早上会在车站门口等你"),
    ];
    for (one, other) in pairs {
        let lines = [line(10..30, 640, 640, one), line(30..50, 640, 640, other)];

        assert_eq!(cues(None, &lines), [(950..2_950, one.into()), (2_950..4_950, other.into())]);
    }
}

#[test]
fn a_line_that_is_not_steady_joins_a_similar_one_however_sure_it_is() {
    let text = "He is waiting at the door.";
    let slip = line(30..34, 640, 640, "He is walting at the door.");
    let slip = Sighting { is_steady: false, confidence: 100, ..slip };
    let lines = [line(10..30, 640, 640, text), slip, line(34..50, 640, 640, text)];

    assert_eq!(cues(None, &lines), [(950..4_950, text.into())]);
}

#[test]
fn a_large_shape_is_not_in_the_place_of_a_line_before_it() {
    assert!(!Area::between(0, 0, 320, 96).overlaps(PLACE));
    assert!(Area::between(30, 55, 200, 90).overlaps(PLACE));
}

#[test]
fn text_that_moves_is_not_read() {
    let (seen, ocr) = track(&[("taxi rank", 20)], 3);

    assert_eq!((seen, ocr.readings), (vec![], 0));
}

#[test]
fn two_readings_outvote_a_surer_one() {
    let readings = [read("the cat", 0.8), read("the cot", 0.89), read("the cat", 0.7)];

    assert_eq!(reading::vote(&readings).unwrap().text, "the cat");
}

#[test]
fn a_misread_letter_makes_no_new_line_but_a_number_or_a_word_does() {
    let is_same = |other| reading::are_same("The train leaves from platform 4", other, false);

    assert!(is_same("The train leavs from platform 4"));
    assert!(!is_same("The train leaves from platform 9"));
    assert!(!is_same("The train leaves from platform 4 at"));
}

#[test]
fn a_reading_has_double_letters_spaces_and_quoted_characters() {
    let classes =
        ppocr::classes("PostProcess:\n  character_dict:\n  - ''''\n  - é\nNext:\n  - x\n");
    let steps = [2, 2, 0, 2, 3, 1, 3].map(|best| [0, 1, 2, 3].map(|it| f32::from(it == best)));

    assert_eq!(ppocr::decode(steps.as_flattened(), &classes), read("éé '", 1.0));
}

#[test]
fn connected_pixels_are_a_core_and_near_words_a_line() {
    let row = [0.9, 0.9, 0.9, 0.0, 0.3, 0.3, 0.3, 0.0, 0.8, 0.8, 0.8];
    let cores = ppocr::cores(&mut row.repeat(3), 11);
    assert_eq!(cores, [Area::between(0, 0, 3, 3), Area::between(8, 0, 11, 3)]);

    let word = |x| Area { x, y: 0, width: 50, height: 20 };
    let lines = ppocr::joined(vec![word(60), word(0), word(200)]);
    assert_eq!(lines, [Area::between(0, 0, 110, 20), word(200)]);
}

/// A line in a frame of 1280 by 720, by its middle and its top.
fn line(samples: Range<u32>, middle: u32, y: u32, text: &str) -> Sighting {
    let width = 20 * u32::try_from(text.len()).unwrap();
    let area = Area { x: middle - width / 2, y, width, height: 40 };
    Sighting { samples, area, confidence: 99, is_steady: true, text: text.into() }
}

fn found(purpose: Purpose, area: Option<Area>, lines: &[Sighting]) -> Found {
    Found::new(Search::new(purpose, 1_280, 720, area), 100, lines.to_vec())
}

fn cues(area: Option<Area>, lines: &[Sighting]) -> Vec<(Range<u32>, String)> {
    let cues = found(Purpose::ReadSubtitles, area, lines).subtitles();
    cues.into_iter().map(|cue| (cue.time, cue.text)).collect()
}

#[test]
fn subtitles_are_told_from_a_logo_a_sign_and_a_clock() {
    let mut lines = vec![
        line(0..100, 1_150, 20, "NEWS 24"),
        line(10..40, 300, 300, "Bakery"),
        line(70..80, 640, 640, "O"),
        line(10..30, 640, 640, "the second"),
        line(11..30, 640, 595, "The first line,"),
        line(30..40, 640, 640, "A cut behind it"),
        line(41..60, 640, 640, "A cut behind it."),
    ];
    lines.extend((0..10).map(|at| line(at * 10..at * 10 + 10, 100, 660, &format!("12:0{at}"))));

    let first = (1_000..2_950, "The first line,\nthe second".into());
    assert_eq!(cues(None, &lines), [first, (2_950..5_950, "A cut behind it".into())]);
    let overlays = found(Purpose::ReadSubtitles, None, &lines).overlays();
    assert_eq!(overlays.iter().map(|it| &it.text).collect::<Vec<_>>(), ["NEWS 24"]);
}

#[test]
fn text_elsewhere_is_subtitles_if_it_keeps_changing_or_is_in_the_given_area() {
    let top = [
        line(0..20, 640, 30, "Once"),
        line(20..40, 640, 30, "upon a"),
        line(40..60, 640, 30, "time"),
    ];

    assert_eq!(cues(None, &top).len(), 3);
    assert_eq!(cues(None, &top[..1]), []);
    assert_eq!(cues(Some(Area::between(0, 0, 1_280, 100)), &top[..1]).len(), 1);
}

#[test]
fn lines_that_cannot_be_read_are_counted_and_located_where_subtitles_are() {
    let read_as = |text: &str, confidence, samples, y| Sighting {
        text: text.into(),
        confidence,
        ..line(samples, 640, y, "twenty letters wide.")
    };
    let lines = [
        line(0..10, 640, 640, "Good morning"),
        read_as("", 0, 10..20, 640),
        read_as(", .", 95, 30..40, 640),
        read_as("Ma,", 86, 50..60, 640),
        // A fence, and a flicker.
        read_as("", 0, 70..80, 300),
        read_as("", 0, 90..93, 640),
    ];

    let read = found(Purpose::ReadSubtitles, None, &lines);
    assert_eq!((read.legibility(), read.subtitles().len()), (Legibility { read: 1, unread: 3 }, 2));
    assert_eq!(found(Purpose::LocateSubtitles, None, &lines).subtitles().len(), 4);
    assert_eq!(Sighting::from_line(lines[1].to_line().trim_end()).as_ref(), Some(&lines[1]));
}

#[test]
fn a_slide_has_what_is_added_to_it_but_no_footer_and_no_subtitles() {
    let lines = [
        line(0..100, 1_100, 680, "Acme Ltd"),
        line(0..40, 640, 50, "Results"),
        line(0..40, 400, 200, "Sales rose"),
        line(20..40, 400, 260, "Costs fell"),
        line(5..12, 640, 620, "as you can see"),
        line(40..100, 640, 50, "Outlook"),
    ];

    let slides = found(Purpose::ReadSlides, None, &lines).slides();

    let slides: Vec<_> = slides.iter().map(|it| (it.time.clone(), it.text.as_str())).collect();
    assert_eq!(
        slides,
        [(0..19_750, "Results\nSales rose\nCosts fell"), (19_750..50_000, "Outlook")]
    );
}

#[test]
fn what_a_worker_prints_is_read_back_and_kept_within_the_searched_area() {
    let sighting = line(3..9, 640, 600, "a = 1  b");
    assert_eq!(Sighting::from_line(sighting.to_line().trim_end()), Some(sighting));
    assert_eq!(Sighting::from_line("text: 1 2 3"), None);
    assert_eq!(Sighting::from_line("text: 1 2 3 4 5 6 7 1 a\u{1b}b").unwrap().text, "ab");

    let area = Area { x: 101, y: 800, width: 5_000, height: 5_000 };
    let search = Search::new(Purpose::ReadSubtitles, 1_920, 1_080, Some(area));
    assert!(search.filters().contains("crop=1820:280:100:800,scale=1213:187"));
    let everything = Area { x: 0, y: 0, width: u32::MAX, height: u32::MAX };
    assert_eq!(search.in_frame(everything), Area::between(100, 800, 1_920, 1_080));
}

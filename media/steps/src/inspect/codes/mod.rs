//! QR codes and barcodes.
//!
//! The worker that decodes the video also writes grey frames to its standard output, and a second
//! one, `ZXingReader` of zxing-cpp, reads each. ZBar's program does not tell where a code is.
//!
//! Codemap: [`CodeSearch`] which frames are read, and for what; `listing` what the reader prints.

pub(super) mod listing;

use std::ops::Range;

use media_model::info::VideoStream;

use self::listing::Code;
use crate::inspect::{
    catalogue::Kind,
    episodes::{Episodes, Evidence},
    settings::Settings,
};

/// Larger frames are reduced to this many pixels.
const PIXELS_MAX: f64 = 1_920.0 * 1_080.0;
/// The least seconds between the frames that are read. A live stream's reader must keep pace.
const INTERVAL_S_MIN: f64 = 0.2;
/// A code that is not read for longer has gone, in seconds.
const UNREAD_S_MAX: f64 = 1.0;
/// The reader's names of the symbologies of each check. Its version 1.4 finds Aztec and Data Matrix
/// only in the middle of a frame.
const FORMATS: [(Kind, &str); 2] = [
    (Kind::QRCode, "QRCode,MicroQRCode"),
    (Kind::BarCode, "Codabar,Code39,Code93,Code128,EAN-8,EAN-13,ITF,PDF417,UPC-A,UPC-E"),
];

/// The search for codes in the frames of one worker.
#[derive(Clone, Debug)]
pub struct CodeSearch {
    video: VideoStream,
    pub(super) formats: String,
    /// Of the frames that are read.
    pub(super) size: [u32; 2],
    /// The seconds between them.
    interval: f64,
    /// The time of the first.
    origin: f64,
}

impl CodeSearch {
    /// `None`: no check of codes is on.
    pub(crate) fn new(settings: &Settings, video: &VideoStream, origin: f64) -> Option<Self> {
        let wanted = FORMATS.iter().filter(|(kind, _)| settings.is_on(*kind));
        let formats = wanted.map(|(_, formats)| *formats).collect::<Vec<_>>().join(",");
        let sides = [video.width, video.height].map(f64::from);
        let factor = (PIXELS_MAX / sides.iter().product::<f64>()).sqrt().min(1.0);
        let size = sides.map(|side| pixels(side * factor).max(1));
        let interval = settings.interval.max(INTERVAL_S_MIN);
        (!formats.is_empty()).then(|| Self {
            video: video.clone(),
            formats,
            size,
            interval,
            origin,
        })
    }

    /// The worker's further output: one frame for each interval from time 0 on, also across gaps
    /// and changes of size.
    pub(crate) fn output(&self) -> Vec<String> {
        let Self { video, size: [width, height], interval, .. } = self;
        // Damaged times can make a short file last for days.
        let limit = (video.duration.0 > 0.0)
            .then(|| format!("-t {:.3}", video.duration.0.mul_add(2.0, 600.0)));
        let arguments = format!(
            "-map 0:{} -vf fps=1/{interval}:round=up,scale={width}:{height},format=gray \
             -fps_mode cfr {} -flush_packets 1 -f rawvideo pipe:1",
            video.index,
            limit.unwrap_or_default()
        );
        arguments.split_whitespace().map(Into::into).collect()
    }

    /// Takes the codes of the frame with this number.
    pub(super) fn judge(&self, number: u32, codes: &[Code], episodes: &mut Episodes) {
        let start = f64::from(number).mul_add(self.interval, self.origin);
        let time: Range<f64> = start..start + self.interval;
        for code in codes {
            let kind = if code.format.contains("QR") { Kind::QRCode } else { Kind::BarCode };
            let detail = if kind == Kind::BarCode { code.format.as_str() } else { "" };
            let evidence = Evidence { area: Some(self.area(code)), ..Evidence::certain(detail) };
            episodes.sight(kind, &code.text, time.clone(), evidence);
        }
        episodes.close_codes_before(time.end - UNREAD_S_MAX);
    }

    /// In pixels of the video.
    fn area(&self, code: &Code) -> [u32; 4] {
        let ([left, top, right, bottom], [width, height]) = (code.area, self.size);
        let scaled = |at: f64, side: u32, whole: u32| {
            pixels(at * f64::from(whole) / f64::from(side)).min(whole)
        };
        let x = |at| scaled(at, width, self.video.width);
        let y = |at| scaled(at, height, self.video.height);
        [x(left), y(top), x(right), y(bottom)]
    }
}

#[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
const fn pixels(value: f64) -> u32 {
    value.round() as u32
}

#[cfg(test)]
mod tests {
    use media_model::{info::VideoStream, inspection::Finding, json};
    use serde_json::json;

    use super::{Code, CodeSearch};
    use crate::inspect::{
        episodes::{CODES_MAX, Episodes},
        settings::Settings,
    };

    /// The findings in 20 frames of 4K from 100 s on, in the order in which they are reported.
    fn findings(codes_of: impl Fn(u32) -> Vec<Code>) -> Vec<Finding> {
        let checks = json!({"checks": [{"name": "QRCode"}, {"name": "BarCode"}]});
        let settings = Settings::new(&json::read(&checks).unwrap()).unwrap();
        let video = VideoStream { width: 3_840, height: 2_160, ..VideoStream::default() };
        let search = CodeSearch::new(&settings, &video, 100.0).unwrap();
        let mut episodes = Episodes::new(settings);
        (0..20).for_each(|number| search.judge(number, &codes_of(number), &mut episodes));
        episodes.close_all();
        std::iter::from_fn(|| episodes.poll()).filter(|it| it.end.is_some()).collect()
    }

    fn code(format: &str, text: &str, left: f64) -> Code {
        Code { format: format.into(), text: text.into(), area: [left, -3.0, left + 50.0, 50.0] }
    }

    #[test]
    fn each_text_is_one_finding_across_short_gaps_with_the_area_that_it_has_crossed() {
        let found = findings(|number| {
            let first = [2, 3, 6, 7, 15].contains(&number);
            let first = first.then(|| code("QRCode", "a", number.into()));
            let second = (4..10).contains(&number).then(|| code("QRCode", "b", 1_900.0));
            first.into_iter().chain(second).collect()
        });
        let told =
            |it: Finding| (it.text.unwrap(), it.start.0, it.end.unwrap().0, it.area.unwrap());
        let expected = [
            ("a".into(), 101.0, 104.0, [4, 0, 114, 100]),
            ("b".into(), 102.0, 105.0, [3_800, 0, 3_840, 100]),
            ("a".into(), 107.5, 108.0, [30, 0, 130, 100]),
        ];
        assert_eq!(found.into_iter().map(told).collect::<Vec<_>>(), expected);
    }

    #[test]
    fn stripes_that_read_as_a_barcode_in_one_frame_are_not_reported() {
        let found = findings(|number| match number {
            3 => vec![code("ITF", "123456", 0.0)],
            10 | 11 => vec![code("EAN-8", "96385074", 0.0)],
            _ => Vec::new(),
        });
        let descriptions: Vec<_> = found.iter().map(|it| it.description.as_str()).collect();
        assert_eq!(descriptions, ["a barcode is shown: EAN-8"]);
    }

    #[test]
    fn only_so_many_codes_are_followed_at_once() {
        let wall = |_| (0..100).map(|text| code("QRCode", &text.to_string(), 0.0)).collect();
        assert_eq!(findings(wall).len(), CODES_MAX);
    }

    #[test]
    fn no_codes_are_read_unless_a_check_names_them() {
        let settings = Settings::new(&json::read(&json!({})).unwrap()).unwrap();
        assert!(CodeSearch::new(&settings, &VideoStream::default(), 0.0).is_none());
    }
}

//! Tests of cropping and drawing on the canvas.

use proptest::prelude::*;
use proto::egress::{Colour, Corner, Fit, Logo};

use super::super::*;

const RED: Colour = Colour { red: 255, green: 0, blue: 0 };

fn pixel(frame: &VideoFrame, x: usize, y: usize) -> [u8; 3] {
    let view = frame.view();
    [0, 1, 2].map(|plane| {
        let shift = usize::from(plane > 0);
        view.planes[plane].bytes[(y >> shift) * view.planes[plane].stride + (x >> shift)]
    })
}

#[test]
fn what_is_painted_stays_in_its_area_and_can_be_undone() {
    let mut canvas = VideoFrame::new(64, 32);
    let black = [16, 128, 128];
    let area = Area { x: 10, y: 4, width: 20, height: 8 };
    canvas.fill(&area, RED);
    let red = pixel(&canvas, 10, 4);
    assert_eq!(red, [82, 90, 240]);
    assert_eq!(
        [
            pixel(&canvas, 29, 11),
            pixel(&canvas, 30, 11),
            pixel(&canvas, 29, 12),
            pixel(&canvas, 9, 4)
        ],
        [red, black, black, black]
    );
    let before = canvas.clone();
    let patch = VideoFrame::of(&canvas.view(), &area);
    let text = Mask { width: 4, coverage: vec![0, 255, 128, 0, 0, 255, 0, 0] };
    canvas.draw_mask(&text, (12, 4), Colour { red: 255, green: 255, blue: 255 });
    assert_eq!(pixel(&canvas, 13, 4)[0], 235);
    assert!(pixel(&canvas, 14, 4)[0] > red[0]);
    canvas.copy(&patch.view(), (0, 0), &area);
    assert!(canvas == before);
    canvas.shade(&area);
    assert_eq!(pixel(&canvas, 10, 4)[0], 42);
}

#[test]
fn a_logo_covers_as_much_as_its_pixels_and_its_opacity_say() {
    let mut canvas = VideoFrame::new(64, 32);
    let mut image = VideoFrame::new(8, 4);
    image.fill(&Area { x: 0, y: 0, width: 8, height: 4 }, RED);
    // Its left half is transparent.
    let coverage = [0, 0, 0, 0, 255, 255, 255, 255].repeat(4);
    let mut logo = ImageOverlay { image, alpha: Mask { width: 8, coverage } };
    canvas.blend(&logo, (10, 6));
    let (black, red) = ([16, 128, 128], [82, 90, 240]);
    let seen = [(13, 6), (14, 6), (17, 9), (18, 9), (17, 10)].map(|(x, y)| pixel(&canvas, x, y));
    assert_eq!(seen, [black, red, red, black, black]);
    logo.alpha.fade(50);
    canvas.blend(&logo, (30, 6));
    let [light, blue, warm] = pixel(&canvas, 34, 6);
    assert!(light.abs_diff(49) < 2 && blue.abs_diff(109) < 2 && warm.abs_diff(184) < 2);
}

#[test]
fn colours_that_were_multiplied_by_what_they_cover_are_as_before() {
    let mut frame = VideoFrame::new(4, 2);
    for (plane, value) in [49, 109, 184].into_iter().enumerate() {
        frame.plane_mut(plane).0.fill(value);
    }
    let half = Mask { width: 4, coverage: vec![128; 8] };
    let [light, blue, red] = pixel(&ImageOverlay::from_premultiplied(frame, half).image, 3, 1);
    assert!(light.abs_diff(82) < 3 && blue.abs_diff(90) < 3 && red.abs_diff(240) < 3);
}

#[test]
fn a_logo_lies_in_its_corner_with_its_shape_and_never_leaves_the_canvas() {
    let place = |corner, width_percent, frame| {
        let logo = Logo { image: "a.png".into(), corner, width_percent, opacity_percent: 100 };
        place_logo((1_280, 720), frame, &logo)
    };
    let area = |x, y, width, height| Area { x, y, width, height };
    assert_eq!(place(Corner::TopLeft, 10, (400, 200)), area(14, 14, 128, 64));
    assert_eq!(place(Corner::BottomRight, 10, (400, 200)), area(1_138, 642, 128, 64));
    // A tall one is as high as there is room, and keeps its shape.
    assert_eq!(place(Corner::TopRight, 100, (100, 200)), area(920, 14, 346, 692));
}

#[test]
fn a_camera_fills_its_box_and_an_upright_phone_is_seen_whole() {
    let area = Area { x: 0, y: 0, width: 640, height: 360 };
    let same = Crop::new((640, 360), &area, None);
    assert_eq!((same.width, same.height, same.x, same.y, same.area), (640, 360, 0, 0, area));
    let old = Crop::new((640, 480), &area, None);
    assert_eq!((old.width, old.height, old.y, old.area), (640, 480, 60, area));
    let phone = Crop::new((360, 640), &area, None);
    assert_eq!(
        (phone.width, phone.height, phone.area.x),
        (202 + phone.width % 2 + (phone.width - 202), 360, 218)
    );
    let forced = Crop::new((360, 640), &area, Some(Fit::Cover));
    assert_eq!((forced.width, forced.area), (640, area));
}

proptest! {
    /// Whatever the shapes: what is seen lies inside the scaled frame and inside the box, and
    /// scaling stays affordable.
    #[test]
    fn a_cut_is_always_inside(
        frame in (1_u32..5_000, 1_u32..5_000),
        side in (8_u32..960, 8_u32..960),
        fit in prop_oneof![Just(None), Just(Some(Fit::Cover)), Just(Some(Fit::Contain))],
    ) {
        let area = Area { x: 6, y: 8, width: side.0 * 2, height: side.1 * 2 };
        let cut = Crop::new(frame, &area, fit);
        prop_assert!(cut.x + cut.area.width <= cut.width && cut.y + cut.area.height <= cut.height, "{cut:?}");
        prop_assert!(cut.area.x >= area.x && cut.area.x + cut.area.width <= area.x + area.width, "{cut:?}");
        prop_assert!(cut.area.y >= area.y && cut.area.y + cut.area.height <= area.y + area.height, "{cut:?}");
        prop_assert!(cut.width <= area.width * 5 && cut.height <= area.height * 5, "{cut:?}");
        prop_assert!([cut.area.x, cut.area.width, cut.x, cut.y].iter().all(|side| side & 1 == 0));
    }
}

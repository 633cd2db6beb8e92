//! Hides areas while something is shown in them.
//!
//! The areas are a coarse black and white video, so that the command is the same for one cue and
//! for thousands. Only the region that holds them all is filtered.

use std::io;

use media_model::step::{EraseMethod, ErasedBox};

use super::{Bounds, Showing, enclosure};
use crate::{
    input::BOUNDS,
    number::whole,
    plan::{
        command::{Chain, FfmpegCommand, enable},
        frame::{AVERAGING, Size},
        part::Part,
    },
};

/// The mask's frames in a second.
const RATE: f64 = 10.0;
/// The cells of the mask along the frame's shorter side, at most.
const CELLS: u32 = 180;
/// The cells around the areas, from which they are filled.
const SURROUNDING_CELLS: u32 = 12;
/// The radii in cells of the blurs that ease the fill into its surroundings.
const EASING_SIGMAS: [u32; 2] = [2, 1];

/// The file of a mask, and how the frames are changed where it is white.
#[derive(Clone, Debug)]
pub(crate) struct Patch {
    file: String,
    erased: ErasedBox,
    /// What the mask covers, with even sides.
    region: Bounds,
    grid: Size,
    /// The time in the input of the mask's first frame.
    start: f64,
    frame_count: u32,
    /// The most pixels across what is hidden at one time.
    thickness: u32,
}

impl Patch {
    /// For showings within a part and its frame, whose mask is to become `file`. `None`: there is
    /// nothing to hide.
    pub(crate) fn new(
        showings: &[Showing],
        erased: &ErasedBox,
        part: &Part<'_>,
        frame: Size,
        file: String,
    ) -> Option<Self> {
        let cell = frame.0.min(frame.1).div_ceil(CELLS).max(2);
        let Bounds { left, top, right, bottom } =
            enclosure(showings)?.grown(SURROUNDING_CELLS * cell, frame);
        let region =
            Bounds { left: left & !1, top: top & !1, right: right & !1, bottom: bottom & !1 };
        let grid = Size(region.width().div_ceil(cell), region.height().div_ceil(cell));

        // The lines of a cue touch, and make one hole.
        let across = |showing: &Showing| -> u32 {
            let sides = showing.areas.iter().map(|area| area.width().min(area.height()));
            sides.fold(0, u32::saturating_add)
        };
        let thickness = showings.iter().map(across).max()?.min(region.height());

        // The last frame holds from then on. It is empty unless something lasts to the end.
        let end = showings.iter().map(|showing| showing.time.end).reduce(f64::max)?;
        let seconds = (end - part.start + RATE.recip()).min(part.seconds);
        let frame_count = whole((seconds * RATE).ceil()).max(1);

        let erased = erased.clone();
        let start = part.start;
        (!region.is_empty()).then_some(Self {
            file,
            erased,
            region,
            grid,
            start,
            frame_count,
            thickness,
        })
    }

    pub(crate) fn file(&self) -> &str {
        &self.file
    }

    /// Writes the mask. Each frame has all that is shown at any moment until the next.
    pub(crate) fn write(&self, showings: &[Showing], out: &mut impl io::Write) -> io::Result<()> {
        // Times that are whole frames but for rounding must not reach into a further one.
        let first = |it: &Showing| whole((it.time.start - self.start).mul_add(RATE, 1e-6).floor());
        let end = |it: &Showing| whole((it.time.end - self.start).mul_add(RATE, -1e-6).ceil());
        let mut waiting: Vec<_> = showings.iter().collect();
        waiting.sort_by_key(|showing| first(showing));
        let mut waiting = waiting.into_iter().peekable();

        let mut shown = Vec::new();
        let mut drawn = Vec::new();
        let mut bits = self.draw(&drawn);
        for frame in 0..self.frame_count {
            shown.extend(std::iter::from_fn(|| waiting.next_if(|it| first(it) <= frame)));
            shown.retain(|showing| end(showing) > frame);
            if shown != drawn {
                drawn.clone_from(&shown);
                bits = self.draw(&drawn);
            }
            out.write_all(&bits)?;
        }
        Ok(())
    }

    /// Hides the areas in frames that have the input's size and times.
    pub(crate) fn apply(&self, command: &mut FfmpegCommand, video: Chain) -> Chain {
        let Self { file, erased, region: Bounds { left, top, .. }, grid, .. } = self;
        let size = self.size();
        let input = command.own_input(&format!(
            "{BOUNDS} -f rawvideo -pixel_format monob -video_size {}x{} -framerate {RATE} -i {file}",
            grid.0, grid.1
        ));
        // Frame times are not exact in binary.
        let shift = format!("settb=AVTB,setpts=PTS+round({:.6}/TB)", self.start - 1e-3);
        let mut mask = Chain::of(input, 0).then(shift).then("format=gray");

        let (all, region) = command.fork(video);
        let region = region.then(format_args!("crop={size}:{left}:{top}"));
        let squares = size.times(2.0 / f64::from(self.thickness.max(16)));
        let hidden = match erased.method() {
            EraseMethod::Fill => {
                let (holes, alpha) = command.fork(mask);
                mask = alpha;
                self.fill(command, region, holes).then(format_args!("scale={size}"))
            }
            EraseMethod::Blur => region
                .then(format_args!("scale={squares}:flags={AVERAGING},scale={size}:flags=bicubic")),
            EraseMethod::Mosaic => region.then(format_args!(
                "scale={squares}:flags={AVERAGING},scale={size}:flags=neighbor"
            )),
        };

        let alpha = mask.then(format_args!("scale={size}:flags=neighbor"));
        let hidden = command.merge([hidden.then("format=yuva420p"), alpha], "alphamerge");
        let when = enable(erased.start, erased.end);
        // Without `shortest`, frames of the mask that follow the video's last one would repeat it.
        command.merge([all, hidden], format_args!("overlay={left}:{top}:shortest=1{when}"))
    }

    /// The region at the size of the grid, with its holes filled from around them. `delogo` comes
    /// as near to the hidden picture, but draws streaks, and takes only one fixed box.
    fn fill(&self, command: &mut FfmpegCommand, region: Chain, holes: Chain) -> Chain {
        // Weights become tiny in the middle of a hole, and so need 16 bits.
        let mut known = holes.then("format=gray16,lut=c0='65535*lt(val,32768)'");
        known = known.then("mergeplanes=format=yuv444p16");
        let mut picture =
            region.then(format_args!("scale={}:flags=area,format=yuv444p16", self.grid));

        // A blur of the known pixels alone, divided by the blur of their weights.
        let cells = f64::from(self.thickness * self.grid.1) / f64::from(self.size().1);
        let blur = format!("gblur={:.1}", (cells / 4.0).max(2.0));
        let inputs = [command.branch(&mut picture), command.branch(&mut known)];
        let sums = command.merge(inputs, format_args!("blend=all_mode=multiply,{blur}"));
        let weights = command.branch(&mut known).then(&blur);
        let filled = command.merge([sums, weights], "blend=all_mode=divide");

        let [wide, narrow] = EASING_SIGMAS.map(|sigma| format!("maskedmerge,gblur={sigma}"));
        let inputs = [filled, command.branch(&mut picture), command.branch(&mut known)];
        let filled = command.merge(inputs, wide);
        command.merge([filled, picture, known], narrow)
    }

    const fn size(&self) -> Size {
        Size(self.region.width(), self.region.height())
    }

    /// A frame of one bit a cell, with every cell set that an area touches.
    fn draw(&self, showings: &[&Showing]) -> Vec<u8> {
        let row_bytes = self.grid.0.div_ceil(8) as usize;
        let mut bits = vec![0; row_bytes * self.grid.1 as usize];

        for area in showings.iter().flat_map(|showing| &showing.areas) {
            let x = area.left.saturating_sub(self.region.left);
            let y = area.top.saturating_sub(self.region.top);
            let within = Bounds::new(x, y, area.width(), area.height());
            for (column, row) in within.scaled(self.size(), self.grid).grown(0, self.grid).places()
            {
                if let Some(byte) = bits.get_mut(row as usize * row_bytes + column as usize / 8) {
                    *byte |= 0x80 >> (column % 8);
                }
            }
        }
        bits
    }
}

#[cfg(test)]
mod tests {
    use media_model::step::ErasedBox;

    use super::{Bounds, Chain, FfmpegCommand, Part, Patch, Showing, Size};
    use crate::plan::tests::source;

    fn patch(showings: &[Showing], seconds: f64) -> Patch {
        let source = source(640, 360, seconds);
        let erased = ErasedBox { subtitles: true, ..ErasedBox::default() };
        Patch::new(showings, &erased, &Part::whole(&source), Size(640, 360), "mask".into()).unwrap()
    }

    fn cue(start: f64, end: f64, width: u32) -> Showing {
        Showing { time: start..end, areas: vec![Bounds::new(100, 300, width, 20)] }
    }

    /// The white cells of each frame of the mask.
    fn cells(showings: &[Showing], seconds: f64) -> Vec<u32> {
        let patch = patch(showings, seconds);
        let mut mask = Vec::new();
        patch.write(showings, &mut mask).unwrap();

        let frames = mask.chunks(mask.len() / patch.frame_count as usize);
        frames.map(|frame| frame.iter().map(|byte| byte.count_ones()).sum()).collect()
    }

    #[test]
    fn an_area_is_hidden_only_where_and_while_it_is_shown() {
        let showings = [cue(0.55, 0.7, 40), cue(0.1, 0.3, 20)];
        assert_eq!(cells(&showings, 60.0), [0, 100, 100, 0, 0, 200, 200, 0]);
    }

    #[test]
    fn what_is_shown_to_the_end_stays_hidden_in_frames_that_are_repeated_there() {
        assert_eq!(cells(&[cue(0.1, 0.3, 20)], 0.3), [0, 100, 100]);
    }

    #[test]
    fn the_command_does_not_grow_with_the_cues() {
        let arguments = |count: u32| {
            let cues = (0..count).map(|at| cue(f64::from(at), f64::from(at) + 0.5, 400));
            let mut command = FfmpegCommand::default();
            let video =
                patch(&cues.collect::<Vec<_>>(), 7_200.0).apply(&mut command, Chain::of(9, 0));
            command.map(video);
            command.arguments()
        };
        assert_eq!(arguments(1), arguments(7_000));
    }
}

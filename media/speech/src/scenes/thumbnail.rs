//! Small copies of frames, and the measures by which they are compared. Pure.

/// Of a frame as it is decoded, whatever its proportions were.
pub(crate) const FRAME_WIDTH: usize = 128;
pub(crate) const FRAME_HEIGHT: usize = 72;
/// Of the luma of a thumbnail. Noise and small movements vanish at this size.
pub(crate) const WIDTH: usize = FRAME_WIDTH / 2;
pub(crate) const HEIGHT: usize = FRAME_HEIGHT / 2;
/// How far a camera's move is followed, in pixels of a thumbnail.
const SHIFT_X_MAX: usize = 12;
const SHIFT_Y_MAX: usize = 6;
/// A frame with less brightness and contrast than this is black. Black itself is 16.
const BLACK_BRIGHTNESS_MAX: f64 = 28.0;
const BLACK_CONTRAST_MAX: f64 = 2.5;
/// What is laid over a picture gives it so many times its detail, and leaves this share of its
/// pixels alone. Those change by less than this share of the root mean square of all changes.
const OVERLAY_DETAIL_MIN: f64 = 1.4;
const OVERLAY_UNTOUCHED_MIN: f64 = 0.6;
const UNTOUCHED_CHANGE_MAX: f64 = 0.5;

/// A frame at a size at which only its composition is left.
#[derive(Clone, Debug)]
pub(crate) struct Thumbnail {
    luma: Vec<u8>,
    /// Both planes, each of half the width and height.
    chroma: Vec<u8>,
    /// The mean of the luma.
    pub(crate) brightness: f64,
    /// Its standard deviation.
    pub(crate) contrast: f64,
    /// The energy of its gradients.
    pub(crate) detail: f64,
    /// The root of that energy in the decoded frame, in which blur shows.
    pub(crate) sharpness: f64,
}

impl Thumbnail {
    /// From the planes of a decoded frame in YUV 4:2:0.
    pub(crate) fn new(y: &[u8], u: &[u8], v: &[u8]) -> Self {
        let luma = halved(y, FRAME_WIDTH);
        let chroma = [halved(u, WIDTH), halved(v, WIDTH)].concat();
        let brightness = mean(luma.iter().map(|value| f64::from(*value)));
        let variance = mean(luma.iter().map(|value| (f64::from(*value) - brightness).powi(2)));

        Self {
            brightness,
            contrast: variance.sqrt(),
            detail: gradient_energy(&luma, WIDTH),
            sharpness: gradient_energy(y, FRAME_WIDTH).sqrt(),
            luma,
            chroma,
        }
    }

    pub(crate) fn is_black(&self) -> bool {
        self.brightness < BLACK_BRIGHTNESS_MAX && self.contrast < BLACK_CONTRAST_MAX
    }

    /// The mean difference of a pixel, summed over luma and both planes of chroma.
    pub(crate) fn difference(&self, other: &Self) -> f64 {
        self.luma_difference(other) + 2.0 * mean_difference(&self.chroma, &other.chroma)
    }

    pub(crate) fn luma_difference(&self, other: &Self) -> f64 {
        mean_difference(&self.luma, &other.luma)
    }

    /// The correlation of the lumas, from -1 to 1. Light does not change it, and motion does.
    pub(crate) fn correlation(&self, other: &Self) -> f64 {
        let products = self.luma.iter().zip(&other.luma);
        let product = mean(products.map(|(one, other)| f64::from(*one) * f64::from(*other)));
        (product - self.brightness * other.brightness) / (self.contrast * other.contrast + 1.0)
    }

    /// The best correlation of its middle with any place in `other`. Neither light nor a move of
    /// the camera changes it much.
    pub(crate) fn likeness(&self, other: &Self) -> f64 {
        let places = (0..=2 * SHIFT_Y_MAX).flat_map(|y| (0..=2 * SHIFT_X_MAX).map(move |x| (x, y)));
        places.map(|(x, y)| self.correlation_at(other, x, y)).fold(0.0, f64::max)
    }

    /// How far it is from the even blend of two frames, relative to their distance. It is 0 amid a
    /// dissolve of still shots, and about 0.87 for three frames that have nothing in common.
    pub(crate) fn blend_error(&self, before: &Self, after: &Self) -> f64 {
        let ends = before.luma.iter().zip(&after.luma);
        let errors = ends.zip(&self.luma).map(|((before, after), middle)| {
            (f64::from(*middle) - f64::from(*before).midpoint(f64::from(*after))).powi(2)
        });
        (mean(errors) / (mean_square(&before.luma, &after.luma) + 1e-6)).sqrt()
    }

    /// Whether one of two frames is the other with something laid over it, such as a title. Two
    /// shots differ nearly everywhere, apart from the black bars that both may have.
    pub(crate) fn differs_by_overlay(&self, other: &Self) -> bool {
        let pixels = self.luma.iter().zip(&other.luma);
        let lit = pixels
            .filter(|(one, other)| f64::from(u8::max(**one, **other)) >= BLACK_BRIGHTNESS_MAX);
        let changes: Vec<_> = lit.map(|(one, other)| f64::from(one.abs_diff(*other))).collect();
        let change_max = UNTOUCHED_CHANGE_MAX * mean(changes.iter().map(|it| it * it)).sqrt();
        let untouched = mean(changes.iter().map(|change| f64::from(*change < change_max)));

        self.detail.max(other.detail) >= OVERLAY_DETAIL_MIN * self.detail.min(other.detail)
            && untouched >= OVERLAY_UNTOUCHED_MIN
    }

    /// Every second line is enough, and halves the cost.
    fn correlation_at(&self, other: &Self, x: usize, y: usize) -> f64 {
        const COLUMNS: usize = WIDTH - 2 * SHIFT_X_MAX;
        const LINES: usize = HEIGHT - 2 * SHIFT_Y_MAX;
        fn line(luma: &[u8], x: usize, y: usize) -> &[u8] {
            luma.get(y * WIDTH + x..y * WIDTH + x + COLUMNS).unwrap_or_default()
        }

        let mut sums = [0_u32; 5];
        for down in (0..LINES).step_by(2) {
            let own = line(&self.luma, SHIFT_X_MAX, SHIFT_Y_MAX + down);
            for (a, b) in own.iter().zip(line(&other.luma, x, y + down)) {
                let [a, b] = [u32::from(*a), u32::from(*b)];
                sums =
                    [sums[0] + a, sums[1] + b, sums[2] + a * a, sums[3] + b * b, sums[4] + a * b];
            }
        }

        let [a, b, aa, bb, ab] = sums.map(|sum| f64::from(sum) / (COLUMNS * LINES / 2) as f64);
        (ab - a * b) / ((aa - a * a) * (bb - b * b) + 1.0).sqrt()
    }
}

/// A plane at half its width and height.
fn halved(plane: &[u8], width: usize) -> Vec<u8> {
    let mut half = Vec::with_capacity(plane.len() / 4);
    for lines in plane.chunks_exact(2 * width) {
        let (upper, lower) = lines.split_at(width);
        for (above, below) in upper.as_chunks::<2>().0.iter().zip(lower.as_chunks::<2>().0) {
            let sum: u16 = [above[0], above[1], below[0], below[1]].map(u16::from).iter().sum();
            half.push(u8::try_from((sum + 2) / 4).unwrap_or(u8::MAX));
        }
    }
    half
}

fn gradient_energy(plane: &[u8], width: usize) -> f64 {
    let across = plane.chunks_exact(width).map(|line| mean_square(line, line.split_at(1).1));
    mean(across) + mean_square(plane, plane.get(width..).unwrap_or_default())
}

fn mean_difference(one: &[u8], other: &[u8]) -> f64 {
    let sum: u32 = one.iter().zip(other).map(|(one, other)| u32::from(one.abs_diff(*other))).sum();
    f64::from(sum) / one.len().max(1) as f64
}

fn mean_square(one: &[u8], other: &[u8]) -> f64 {
    let steps = one.iter().zip(other).map(|(one, other)| u32::from(one.abs_diff(*other)));
    let count = steps.len().max(1);
    f64::from(steps.map(|step| step * step).sum::<u32>()) / count as f64
}

fn mean(values: impl ExactSizeIterator<Item = f64>) -> f64 {
    let count = values.len().max(1);
    values.sum::<f64>() / count as f64
}

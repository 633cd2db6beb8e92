//! Frames, and the tensors that models take of them.

use std::io;

use media_sandbox::onnx::{Failure, Model, Tensor};

/// What lies beyond the edges of a frame.
const GREY: [f32; 3] = [128.0; 3];

/// A frame in FFmpeg's `bgr24`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Image {
    pub(crate) width: u32,
    pub(crate) height: u32,
    pub(crate) pixels: Vec<[u8; 3]>,
}

/// A model's input: planes of blue, green and red.
#[derive(Debug)]
pub(crate) struct Planes {
    pub(crate) width: u32,
    pub(crate) height: u32,
    pub(crate) values: Vec<f32>,
}

impl Image {
    pub(crate) fn black(width: u32, height: u32) -> Self {
        Self { width, height, pixels: vec![[0; 3]; width as usize * height as usize] }
    }

    /// Replaces it with the next frame, and returns whether there was one.
    pub(crate) fn read(&mut self, input: &mut impl io::Read) -> io::Result<bool> {
        match input.read_exact(self.pixels.as_flattened_mut()) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(false),
            read => read.map(|()| true),
        }
    }

    /// With half the width and height.
    pub(crate) fn halved(&self) -> Self {
        let width = self.width.div_ceil(2);
        let height = self.height.div_ceil(2);

        let places = (0..height).flat_map(|y| (0..width).map(move |x| [x, y]));
        let pixels = places.map(|place| {
            let colour = self.colour_at(place.map(|at| (2 * at + 1) as f32));
            colour.map(|value| u8::try_from(whole(value)).unwrap_or(u8::MAX))
        });
        Self { width, height, pixels: pixels.collect() }
    }

    /// Planes of values from 0 to 255. `source` gives the place in the frame of a place in them.
    pub(crate) fn planes(
        &self,
        width: u32,
        height: u32,
        source: impl Fn([f32; 2]) -> [f32; 2],
    ) -> Planes {
        let plane = width as usize * height as usize;
        let mut values = vec![0.0; 3 * plane];
        let (blues, rest) = values.split_at_mut(plane);
        let (greens, reds) = rest.split_at_mut(plane);

        let places = (0..height).flat_map(|y| (0..width).map(move |x| [x, y]));
        for (place, ((blue, green), red)) in places.zip(blues.iter_mut().zip(greens).zip(reds)) {
            [*blue, *green, *red] = self.colour_at(source(place.map(|at| at as f32 + 0.5)));
        }
        Planes { width, height, values }
    }

    /// Interpolated between four pixels. The middle of the first pixel is at 0.5.
    #[expect(clippy::cast_possible_truncation, reason = "places are within the frame")]
    fn colour_at(&self, [x, y]: [f32; 2]) -> [f32; 3] {
        if x < 0.0 || y < 0.0 || x > self.width as f32 || y > self.height as f32 {
            return GREY;
        }
        let x = (x - 0.5).max(0.0);
        let y = (y - 0.5).max(0.0);
        let left = x as u32;
        let top = y as u32;

        let pixel = |column: u32, row: u32| {
            let row_start = row.min(self.height - 1) as usize * self.width as usize;
            let found = self.pixels.get(row_start + column.min(self.width - 1) as usize);
            found.map_or(GREY, |colour| colour.map(f32::from))
        };
        let across = |row| mix(pixel(left, row), pixel(left + 1, row), x - left as f32);
        mix(across(top), across(top + 1), y - top as f32)
    }
}

impl Planes {
    /// Runs a model whose one input they are. Returns the values of the outputs with these names.
    pub(crate) fn run(self, model: &mut Model, names: &[&str]) -> Result<Vec<Vec<f32>>, Failure> {
        let shape = [1, 3, self.height as usize, self.width as usize];
        let input = Tensor::floats(&shape, self.values)?;

        let outputs = model.run(&[(&model.input_names().concat(), &input)], names)?;
        outputs.iter().map(|output| Ok(output.as_floats()?.to_vec())).collect()
    }

    /// Subtracts each plane's mean and divides by its deviation, both as shares of 255.
    pub(crate) fn normalised(mut self, means: [f32; 3], deviations: [f32; 3]) -> Self {
        let planes = self.values.chunks_mut((self.width as usize * self.height as usize).max(1));
        for (plane, (mean, deviation)) in planes.zip(means.into_iter().zip(deviations)) {
            plane.iter_mut().for_each(|value| *value = (*value / 255.0 - mean) / deviation);
        }
        self
    }
}

fn mix(from: [f32; 3], to: [f32; 3], share: f32) -> [f32; 3] {
    let [blue, green, red] = from;
    let [to_blue, to_green, to_red] = to;
    let towards = |from: f32, to: f32| from + (to - from) * share;
    [towards(blue, to_blue), towards(green, to_green), towards(red, to_red)]
}

/// The nearest whole number, within the type's range.
#[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
pub(crate) const fn whole(number: f32) -> u32 {
    (number + 0.5) as u32
}

#[cfg(test)]
mod tests {
    use super::Image;

    #[test]
    fn planes_have_a_colour_each_and_are_grey_beyond_the_frame() {
        let image = Image { width: 2, height: 1, pixels: vec![[10, 20, 30], [50, 60, 70]] };

        let planes = image.planes(3, 1, |place| place);

        assert_eq!(planes.values, [10.0, 50.0, 128.0, 20.0, 60.0, 128.0, 30.0, 70.0, 128.0]);
        assert_eq!(image.halved().pixels, [[30, 40, 50]]);
    }
}

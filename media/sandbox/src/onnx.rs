//! ONNX Runtime for the workers that run models.
//!
//! The node only describes such a worker, by [`program`]. The worker is built into the launcher,
//! and loads the [`Runtime`] from an installed engine when it is confined already.

use std::{error::Error, ffi::OsString, path::Path};

use ort::{
    environment::Environment,
    session::{Session, SessionInputValue},
    value::{self, DynValue},
};

use crate::{Program, engines::Installed};

/// The largest frames and models need more than other workers get.
const MEMORY_BYTES_MAX: u64 = 4 << 30;

/// Why a worker gives up.
pub type Failure = Box<dyn Error>;

/// A built-in worker. Its arguments are the library, `files` and `numbers`.
#[must_use]
pub fn program(name: &str, engine: &Installed, files: &[&Path], numbers: &[u32]) -> Program {
    let paths = [engine.runtime.as_path()].into_iter().chain(files.iter().copied());
    let numbers = numbers.iter().map(|number| OsString::from(number.to_string()));
    Program {
        readable: vec![engine.folder.clone()],
        memory_bytes_max: MEMORY_BYTES_MAX,
        ..Program::built_in(name, paths.map(OsString::from).chain(numbers))
    }
}

/// One of the numbers of [`program`].
///
/// # Errors
/// It is no number.
pub fn number(argument: &OsString) -> Result<u32, Failure> {
    Ok(argument.to_string_lossy().parse()?)
}

/// The loaded library.
pub struct Runtime(Environment);

impl Runtime {
    /// Loads the library, which is the first argument of a [`program`].
    ///
    /// # Errors
    /// It is not ONNX Runtime, or too old.
    pub fn load(library: &OsString) -> Result<Self, Failure> {
        Ok(Self(ort::init_from(library)?.with_telemetry(false).build()?))
    }

    /// Loads a model that runs on one core.
    ///
    /// # Errors
    /// The bytes are no model that this runtime can run.
    pub fn model(&self, onnx: &[u8]) -> Result<Model, Failure> {
        let build = || -> ort::Result<Session> {
            // A plan of memory would be kept for each size of input, and sizes keep changing.
            let builder = Session::builder(&self.0)?.with_memory_pattern(false)?;
            // Otherwise a decoder at 8 bits turns its largest matrix into floats for every token.
            let builder = builder.with_quant_qdq(false)?;
            builder.with_intra_threads(1)?.commit_from_memory(onnx)
        };
        Ok(Model(build()?))
    }
}

/// A loaded model.
pub struct Model(Session);

impl Model {
    /// The names of its inputs, in its own order.
    #[must_use]
    pub fn input_names(&self) -> Vec<String> {
        self.0.inputs().iter().map(|input| input.name().to_owned()).collect()
    }

    /// The shapes of its inputs, with `None` where it takes any length.
    #[must_use]
    pub fn input_shapes(&self) -> Vec<Vec<Option<u32>>> {
        let lengths = |shape: &value::Shape| {
            shape.iter().map(|length| u32::try_from(*length).ok().filter(|it| *it > 0)).collect()
        };
        let shapes = self.0.inputs().iter().map(|input| input.dtype().tensor_shape());
        shapes.map(|shape| shape.map(lengths).unwrap_or_default()).collect()
    }

    /// The names of its outputs, in its own order.
    #[must_use]
    pub fn output_names(&self) -> Vec<String> {
        self.0.outputs().iter().map(|output| output.name().to_owned()).collect()
    }

    /// Runs it on named inputs, and returns the outputs with these `names`, in their order.
    /// Nothing is copied, so an output can be an input of the next run at no cost.
    ///
    /// # Errors
    /// A name, a type or a shape is not the model's.
    pub fn run(
        &mut self,
        inputs: &[(&str, &Tensor)],
        names: &[&str],
    ) -> Result<Vec<Tensor>, Failure> {
        let views = inputs.iter().map(|(name, tensor)| (*name, SessionInputValue::from(&tensor.0)));
        let mut outputs = self.0.run(views.collect::<Vec<_>>())?;

        let tensors = names.iter().map(|name| {
            let output = outputs.remove(name).ok_or_else(|| format!("the model has no {name}"))?;
            Ok(Tensor(output))
        });
        tensors.collect()
    }
}

/// An input or output of a model. Its values are in row-major order.
pub struct Tensor(DynValue);

impl Tensor {
    /// One of 32-bit floats.
    ///
    /// # Errors
    /// The values do not fill the shape.
    pub fn floats(shape: &[usize], values: Vec<f32>) -> Result<Self, Failure> {
        Ok(Self(value::Tensor::from_array((shape.to_vec(), values))?.into_dyn()))
    }

    /// One of 64-bit integers.
    ///
    /// # Errors
    /// The values do not fill the shape.
    pub fn integers(shape: &[usize], values: Vec<i64>) -> Result<Self, Failure> {
        Ok(Self(value::Tensor::from_array((shape.to_vec(), values))?.into_dyn()))
    }

    /// One of booleans.
    ///
    /// # Errors
    /// The values do not fill the shape.
    pub fn booleans(shape: &[usize], values: Vec<bool>) -> Result<Self, Failure> {
        Ok(Self(value::Tensor::from_array((shape.to_vec(), values))?.into_dyn()))
    }

    /// The length of each dimension.
    #[must_use]
    pub fn shape(&self) -> Vec<usize> {
        self.0.shape().iter().map(|length| usize::try_from(*length).unwrap_or(0)).collect()
    }

    /// Its values.
    ///
    /// # Errors
    /// They are not 32-bit floats.
    pub fn as_floats(&self) -> Result<&[f32], Failure> {
        Ok(self.0.try_extract_tensor()?.1)
    }
}

//! Runs the reader of codes on each frame that the decoding worker writes.

use media_model::{Fault, FaultKind};
use media_sandbox::{Program, Sandbox, Workspace};
use tokio::io::{AsyncRead, AsyncReadExt as _};

use crate::inspect::{
    CodeSearch, Detector,
    codes::listing::{self, Code},
};

const PROGRAM: &str = "ZXingReader";
const FRAME_FILE: &str = "codes.pgm";
/// The frames in a row on which the reader may crash. Single ones count as unread.
const CRASHES_MAX: u32 = 10;

impl CodeSearch {
    /// Checks that this node can read codes.
    ///
    /// # Errors
    /// [`FaultKind::NotInstalled`], which names the package.
    pub fn require_reader(&self, sandbox: &Sandbox) -> Result<(), Fault> {
        sandbox.find(PROGRAM).map(drop).map_err(|fault| {
            let message = format!("{}; QRCode and BarCode need zxing-cpp-tools", fault.message);
            Fault { message, ..fault }
        })
    }

    /// Reads the worker's standard output to its end. After each frame, `with_detector` is to apply
    /// its argument to the detector.
    ///
    /// # Errors
    /// The reader cannot run, or crashes again and again.
    pub async fn read(
        &self,
        mut frames: impl AsyncRead + Unpin,
        workspace: &Workspace,
        is_live: bool,
        mut with_detector: impl FnMut(&dyn Fn(&mut Detector)),
    ) -> Result<(), Fault> {
        let reader = self.reader(workspace, is_live).await?;

        let [width, height] = self.size;
        let header = format!("P5\n{width} {height}\n255\n");
        let mut frame = vec![0; width as usize * height as usize];
        let (mut last, mut codes, mut crashes) = (Vec::new(), Vec::new(), 0);
        for number in 0..u32::MAX {
            if frames.read_exact(&mut frame).await.is_err() {
                break;
            }
            if frame != last || crashes > 0 {
                let image = [header.as_bytes(), &frame].concat();
                (codes, crashes) = match read_image(&reader, image, workspace).await {
                    Ok(codes) => (codes, 0),
                    Err(fault) if fault.kind != FaultKind::WorkerDied => return Err(fault),
                    Err(fault) if crashes == CRASHES_MAX => return Err(fault),
                    Err(_) => (Vec::new(), crashes + 1),
                };
                last.clone_from(&frame);
            }
            with_detector(&|detector| self.judge(number, &codes, &mut detector.episodes));
        }
        Ok(())
    }

    /// The command that lists the codes in [`FRAME_FILE`], for the version that is installed.
    async fn reader(&self, workspace: &Workspace, is_live: bool) -> Result<Program, Fault> {
        // Version 2 has another option to escape texts. Version 1.4 takes `-version` for the name
        // of an image, and fails.
        let version = Program { is_live, ..Program::new(PROGRAM, ["-version"]) };
        let escaping: &[&str] = match workspace.run(&version).await {
            Ok(_) => &["-mode", "escaped"],
            Err(fault) if fault.kind == FaultKind::Truncated => &["-escape"],
            Err(fault) => return Err(fault),
        };

        // Without `-noscale`, version 1.4 aborts at a large barcode.
        let search = ["-noscale", "-format", &self.formats, FRAME_FILE];
        Ok(Program { is_live, ..Program::new(PROGRAM, escaping.iter().copied().chain(search)) })
    }
}

async fn read_image(
    reader: &Program,
    image: Vec<u8>,
    workspace: &Workspace,
) -> Result<Vec<Code>, Fault> {
    tokio::fs::write(workspace.path(FRAME_FILE), image).await?;
    match workspace.run(reader).await {
        Ok(listing) => Ok(listing::read(&String::from_utf8_lossy(&listing))),
        // The image is ours, so its failure says nothing of the input.
        Err(Fault { kind: FaultKind::Truncated | FaultKind::WorkerDied, log, .. }) => {
            Err(Fault { log, ..Fault::new(FaultKind::WorkerDied, "the reader of codes failed") })
        }
        Err(fault) => Err(fault),
    }
}

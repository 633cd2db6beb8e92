//! Reads a worker's output line by line.

use media_model::Fault;
use media_sandbox::{Program, Workspace};
use tokio::io::{AsyncBufReadExt as _, BufReader};

/// Runs a program whose output is too long to be kept, and hands on its lines and those of its log.
pub(super) async fn read_lines(
    workspace: &Workspace,
    program: &Program,
    mut on_output: impl FnMut(&str) + Send,
    on_log: impl FnMut(&str) + Send,
) -> Result<(), Fault> {
    let mut child = workspace.spawn(program)?;
    let stdout = child.take_stdout();
    let reading = async {
        let Some(stdout) = stdout else { return Ok(()) };
        let mut lines = BufReader::new(stdout).split(b'\n');
        while let Some(line) = lines.next_segment().await? {
            on_output(&String::from_utf8_lossy(&line));
        }
        Ok::<(), Fault>(())
    };
    tokio::try_join!(reading, child.wait(on_log)).map(drop)
}

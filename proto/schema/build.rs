//! Generates the messages of calls, streams and operators.

use std::error::Error;

mod generate;

fn main() -> Result<(), Box<dyn Error>> {
    let files: Vec<String> =
        generate::OUTSIDE_CHAT.iter().copied().map(generate::path_of).collect();
    // Not the folder: an edit of chat's files must not rebuild this crate.
    for file in &files {
        println!("cargo::rerun-if-changed={file}");
    }
    generate::run(".", &files, &[])
}

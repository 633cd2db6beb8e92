//! Generates the messages of chat, and collects what is published of the whole package.

use std::{env, error::Error, fs, io, path::Path};

use self::generate::{OUTSIDE_CHAT, SOURCES, path_of};

#[path = "../schema/generate.rs"]
mod generate;

const ROOT: &str = "../schema";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed={ROOT}/{SOURCES}");
    let files = files()?;
    let skipped: Vec<String> = OUTSIDE_CHAT.iter().copied().map(path_of).collect();
    generate::run(ROOT, &files, &skipped)?;

    let texts =
        files.iter().map(|path| Ok((path, fs::read_to_string(Path::new(ROOT).join(path))?)));
    let texts = texts.collect::<io::Result<Vec<_>>>()?;
    fs::write(Path::new(&env::var("OUT_DIR")?).join("sources.rs"), format!("&{texts:?}"))?;
    Ok(())
}

/// Every `.proto` file, sorted so that builds are reproducible.
fn files() -> io::Result<Vec<String>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(Path::new(ROOT).join(SOURCES))? {
        let name = entry?.file_name();
        files.extend(name.to_str().and_then(|name| name.strip_suffix(".proto")).map(path_of));
    }
    files.sort();
    Ok(files)
}

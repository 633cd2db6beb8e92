//! Writes the Kotlin, Swift and Python sources for the chat library.
//!
//! The generator must have the version of the library's UniFFI, so it is built here.

mod corrections;

use std::{env, fs, path::Path};

use anyhow::{Context, Result, bail};
use uniffi_bindgen::bindings::{GenerateOptions, TargetLanguage, generate};

fn main() -> Result<()> {
    let args: Vec<String> = env::args().skip(1).collect();
    let [library, config, out] = args.as_slice() else {
        bail!("usage: sdk-bindgen LIBRARY UNIFFI_TOML OUT_FOLDER");
    };

    generate(GenerateOptions {
        languages: vec![TargetLanguage::Kotlin, TargetLanguage::Python, TargetLanguage::Swift],
        source: library.into(),
        config_override: Some(config.into()),
        out_dir: out.into(),
        ..GenerateOptions::default()
    })?;

    let out = Path::new(out);
    rewrite(&out.join("stoa/chat/stoa_chat.kt"), corrections::kotlin)?;
    rewrite(&out.join("StoaChat.swift"), corrections::swift)?;
    rewrite(&out.join("_native.py"), corrections::python)
}

fn rewrite(path: &Path, correct: fn(&str) -> String) -> Result<()> {
    let source =
        fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))?;
    Ok(fs::write(path, correct(&source))?)
}

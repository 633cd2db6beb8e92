//! The budget for the machine code of the program's development build.
//!
//! Generic code that is compiled again for each type grows unseen, and every build waits for it.
//! The check reads the size of the section `.text`, which has the code of our crates and of the
//! libraries, but no data, pages, unwind tables or debug information.

use std::env;

use anyhow::{Context as _, Result, ensure};

use crate::{
    compile,
    run::{command, output, say},
    up,
};

/// Megabytes of code, a little above the last measurement. Before you raise it, see "The size of
/// the code" in docs/reference/code.md.
const MEGABYTES_MAX: u64 = 173;
/// The beginning of the compiler's version with which the budget was measured, on x86-64.
const MEASURED_WITH: &str = "rustc 1.100.";
/// How much more another compiler or processor may make of the same source.
const OTHER_TOOLCHAIN_PERCENT: u64 = 25;
/// How much more Clippy makes of it, which leaves out the compiler's first simplifications.
const CLIPPY_PERCENT: u64 = 4;

/// Fails if the program that was built has more code than its budget.
pub(crate) fn check() -> Result<()> {
    let program = up::stoa(false);
    let bytes = text_bytes(&program).with_context(|| format!("cannot measure {program}"))?;
    let compiler = output(&mut command("rustc", &["--version"]))?;
    let mut budget = megabytes_max(&compiler, env::consts::ARCH);
    if compile::is_by_clippy() {
        budget += budget * CLIPPY_PERCENT / 100;
    }

    let megabytes = bytes.div_ceil(1_000_000);
    say(&format!("size: {megabytes} MB of code, of at most {budget}"));
    ensure!(
        megabytes <= budget,
        "the program has outgrown its budget: see \"The size of the code\" in docs/reference/code.md"
    );
    Ok(())
}

fn megabytes_max(compiler: &str, processor: &str) -> u64 {
    if compiler.starts_with(MEASURED_WITH) && processor == "x86_64" {
        return MEGABYTES_MAX;
    }
    MEGABYTES_MAX * (100 + OTHER_TOOLCHAIN_PERCENT) / 100
}

/// The size of `.text`, by binutils, which come with the C linker.
fn text_bytes(program: &str) -> Result<u64> {
    let sections = output(&mut command("size", &["-A", "-d", program]))?;
    let text = sections.lines().find_map(|line| line.strip_prefix(".text "));
    let bytes = text.and_then(|columns| columns.split_whitespace().next());
    Ok(bytes.context("it has no section .text")?.parse()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_code_of_a_program_is_a_part_of_its_file() {
        let program = env::current_exe().unwrap();
        let bytes = text_bytes(program.to_str().unwrap()).unwrap();
        assert!((100_000..program.metadata().unwrap().len()).contains(&bytes), "{bytes}");
    }

    #[test]
    fn another_compiler_or_processor_gets_more_room() {
        let measured = format!("{MEASURED_WITH}1 (59807616e 2026-04-14)");
        assert_eq!(megabytes_max(&measured, "x86_64"), MEGABYTES_MAX);
        assert!(megabytes_max(&measured, "aarch64") > MEGABYTES_MAX);
        assert!(megabytes_max("rustc 2.0.0", "x86_64") > MEGABYTES_MAX);
    }
}

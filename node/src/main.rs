//! The binary `stoa`. All of it is in the library, which is compiled once for this and for tests.

use std::process::ExitCode;

fn main() -> ExitCode {
    stoa::run_program()
}

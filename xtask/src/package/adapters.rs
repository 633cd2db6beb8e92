//! The SDK packages for the tests, and the conformance adapters that run on them.

use std::path::{Path, absolute};

use anyhow::Result;

use super::{
    epoch,
    sdk::{self, PYTHON},
    staging::Staging,
};
use crate::run::{at, command, run, target};

const ADAPTERS: &str = "tests/conformance/adapters";

/// Packs the SDKs with the library in `folder` into `folder/sdk`. Beside the packages, `python/`
/// has the unpacked wheel, and `kotlin/` the adapter's whole class path. Checks Python's types.
///
/// # Errors
///
/// The library is not built, something does not compile, or a type is wrong.
pub(crate) fn prepare_adapters(folder: &Path) -> Result<()> {
    let folder = absolute(folder)?;
    let out = folder.join("sdk");
    run(command("rm", &["-rf"]).arg(&out))?;

    let staging = Staging::new(out, epoch()?, true)?;
    sdk::npm(&staging)?;
    sdk::generate(&staging, &folder)?;
    sdk::swift(&staging)?;
    python(&staging)?;
    kotlin(&staging)
}

fn python(staging: &Staging) -> Result<()> {
    let wheel = staging.out.join(sdk::wheel(staging)?);
    let unpacked = staging.out.join("python");
    run(command(PYTHON, &["-m", "zipfile", "--extract"]).arg(wheel).arg(&unpacked))?;

    let mut mypy = command(PYTHON, &["-m", "mypy", "--strict", "--cache-dir"]);
    mypy.arg(target().join("mypy")).arg(unpacked.join("stoa_chat"));
    run(mypy.arg(at(ADAPTERS).join("python_adapter.py")))
}

fn kotlin(staging: &Staging) -> Result<()> {
    // With the project's tests, the adapter is compiled by a compiler that is warm already.
    staging.copy(at(ADAPTERS).join("kotlin"), "kotlin/src/test/kotlin")?;
    let jar = sdk::jar(staging, &["kotlin:test-compile", "dependency:copy-dependencies"])?;

    let class_path = staging.out.join("kotlin");
    let class_path = class_path.to_string_lossy();
    staging.copy("kotlin/target/dependency", &class_path)?;
    staging.copy("kotlin/target/test-classes", &class_path)?;
    staging.copy(staging.out.join(&jar), &format!("{class_path}/{jar}"))
}

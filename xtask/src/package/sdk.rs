//! The chat SDKs: the npm tarball, the wheel, the jar and the Swift sources.

use std::{
    env::consts::ARCH,
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, ensure};

use super::{
    licences,
    staging::{Staging, VERSION},
};
use crate::{
    needs::{self, For},
    run::{self, at, cargo, output, run, target},
};

/// The native library under Python, Kotlin and Swift.
const LIBRARY: &str = "libstoa_chat.so";
/// The program that writes their sources.
const BINDGEN: &str = "sdk-bindgen";
/// The Python with the tools of `sdk/python/requirements.txt`.
pub(super) const PYTHON: &str = "sdk/python/.venv/bin/python3";
/// A short run of the Kotlin compiler does not repay the JVM's optimising compiler.
const QUICK_JVM: &str = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC";

/// Builds the library and its generator for production; returns their folder.
pub(super) fn build_library() -> Result<PathBuf> {
    needs::packages(For::Sdk)?;

    let packages = ["--package", "sdk-ffi", "--package", BINDGEN, "--lib", "--bins"];
    run(cargo(&["build", "--locked", "--release"]).args(packages))?;
    Ok(target().join("release"))
}

/// Lays out in `native/` what the wheel, the jar and the Swift sources are made of: the library in
/// `folder`, its licences and the generated sources.
pub(super) fn generate(staging: &Staging, folder: &Path) -> Result<()> {
    needs::packages(For::Sdk)?;
    for file in [LIBRARY, BINDGEN] {
        ensure!(folder.join(file).is_file(), "{} has no {file}", folder.display());
    }

    staging.write("native/LICENSE", &licences::library_notice()?)?;

    // The generator reads symbols, so it gets the library before those are stripped.
    let library = folder.join(LIBRARY);
    let mut bindgen = staging.command(&folder.join(BINDGEN).to_string_lossy(), &[]);
    output(bindgen.arg(&library).arg(at("sdk/ffi/uniffi.toml")).arg("native"))?;

    let stripped = format!("native/{LIBRARY}");
    run(staging.command("strip", &["--strip-unneeded", "-o", &stripped]).arg(library))
}

/// Packs `@stoa/im`; returns the file name.
pub(super) fn npm(staging: &Staging) -> Result<String> {
    needs::npm_packages("web")?;
    run(run::npm("web/im", &["pack", "--silent", "--pack-destination"]).arg(&staging.out))?;

    let name = format!("stoa-im-{VERSION}.tgz");
    ensure!(staging.out.join(&name).is_file(), "web/im/package.json is not of version {VERSION}");
    Ok(name)
}

/// Packs the Python package with the library; returns the file name.
pub(super) fn wheel(staging: &Staging) -> Result<String> {
    needs::python_environment("sdk/python")?;

    for file in ["__init__.py", "_client.py", "py.typed"] {
        staging.copy(at("sdk/python/stoa_chat").join(file), &format!("wheel/stoa_chat/{file}"))?;
    }
    for file in ["_native.py", LIBRARY] {
        staging.copy(format!("native/{file}"), &format!("wheel/stoa_chat/{file}"))?;
    }

    // The library is loaded by ctypes, so one wheel serves every version of Python.
    let tag = format!("py3-none-linux_{ARCH}");
    let info = format!("wheel/stoa_chat-{VERSION}.dist-info");
    let header = "Wheel-Version: 1.0\nGenerator: xtask\nRoot-Is-Purelib: false";
    staging.write(&format!("{info}/WHEEL"), &format!("{header}\nTag: {tag}\n"))?;
    staging.write(&format!("{info}/METADATA"), &with_version("sdk/python/METADATA")?)?;
    staging.copy("native/LICENSE", &format!("{info}/licenses/LICENSE"))?;
    staging.normalise("wheel")?;

    let mut pack =
        staging.command(&at(PYTHON).to_string_lossy(), &["-m", "wheel", "pack", "wheel"]);
    pack.env("SOURCE_DATE_EPOCH", staging.epoch.to_string());
    run(pack.arg("--dest-dir").arg(&staging.out))?;
    Ok(format!("stoa_chat-{VERSION}-{tag}.whl"))
}

/// Compiles the Maven project in `kotlin/`, runs `more_goals` there, and packs the classes with the
/// library; returns the file name.
pub(super) fn jar(staging: &Staging, more_goals: &[&str]) -> Result<String> {
    staging.write("kotlin/pom.xml", &with_version("sdk/kotlin/pom.xml")?)?;
    staging.copy(at("sdk/kotlin/src"), "kotlin/src")?;
    staging.copy("native/stoa", "kotlin/src/main/kotlin/stoa")?;

    let compile = ["--batch-mode", "--quiet", "--file", "kotlin/pom.xml", "kotlin:compile"];
    run(staging.command("mvn", &compile).args(more_goals).env("MAVEN_OPTS", QUICK_JVM))?;

    // JNA looks for the library in a folder with its own name for the platform.
    let platform = format!("linux-{}", ARCH.replace('_', "-"));
    staging.copy("kotlin/target/classes", "jar")?;
    staging.copy(format!("native/{LIBRARY}"), &format!("jar/{platform}/{LIBRARY}"))?;
    staging.copy("native/LICENSE", "jar/META-INF/LICENSE")?;
    staging.copy("kotlin/pom.xml", "jar/META-INF/maven/stoa/stoa-chat/pom.xml")?;

    let name = format!("stoa-chat-{VERSION}.jar");
    let epoch = format!("--date=@{}", staging.epoch);
    let date = output(&mut staging.command("date", &["--utc", "--iso-8601=seconds", &epoch]))?;
    let mut jar = staging.command("jar", &["--create", "--date", date.trim()]);
    jar.args(staging.fast.then_some("--no-compress"));
    run(jar.arg("--file").arg(staging.out.join(&name)).args(["-C", "jar", "."]))?;
    Ok(name)
}

/// Packs the Swift package, which has no library; returns the file name.
pub(super) fn swift(staging: &Staging) -> Result<String> {
    let name = format!("stoa-chat-swift-{VERSION}");
    staging.copy(at("sdk/swift"), &format!("swift/{name}"))?;

    for (file, place) in [
        ("StoaChat.swift", "Sources/StoaChat/Generated.swift"),
        ("StoaChatFFI.h", "Headers/StoaChatFFI.h"),
        ("StoaChatFFI.modulemap", "Headers/module.modulemap"),
        ("LICENSE", "LICENSE"),
    ] {
        staging.copy(format!("native/{file}"), &format!("swift/{name}/{place}"))?;
    }
    staging.tar("swift", format!("{name}.tar.gz"))
}

/// The text of a file of the clone, with the version in place of `@VERSION@`.
fn with_version(path: &str) -> Result<String> {
    let text = fs::read_to_string(at(path)).with_context(|| format!("cannot read {path}"))?;
    Ok(text.replace("@VERSION@", VERSION))
}

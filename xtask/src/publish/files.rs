//! Gathers the files of all processors in one folder, with one `SHA256SUMS`.

use std::{collections::BTreeMap, fs, path::Path};

use anyhow::{Context, Result, ensure};

use super::{Release, VERSION};
use crate::run::{command, output, run, target};

pub(super) const SUMS: &str = "SHA256SUMS";

/// The name of the chart's file. The other files that end in `.tgz` are npm's.
pub(super) fn chart() -> String {
    format!("stoa-{VERSION}.tgz")
}

/// Takes the files that the last `cargo xtask package` for each processor has listed.
pub(super) fn gather(release: &mut Release, registry: Option<&str>) -> Result<()> {
    let mut sums = BTreeMap::new();
    for folder in ["package", "package-arm64"].map(|name| target().join(name)) {
        if folder.exists() {
            take(release, &folder, &mut sums)?;
        } else {
            release.skip(&folder.to_string_lossy(), "there is no such folder");
        }
    }
    ensure!(!sums.is_empty(), "there is nothing to publish: run `cargo xtask package`");

    for name in sums.into_keys() {
        let name = if name.ends_with(".whl") { name_glibc(release, &name)? } else { name };
        if let Some(registry) = registry.filter(|_| name == chart()) {
            name_registry(release, registry)?;
        }
        release.files.push(name);
    }

    let sums = output(release.tool("sha256sum", &[]).args(&release.files))?;
    Ok(fs::write(release.folder.join(SUMS), sums)?)
}

/// Verifies and copies a folder's files, and adds their checksums by name to `sums`.
fn take(release: &mut Release, folder: &Path, sums: &mut BTreeMap<String, String>) -> Result<()> {
    let place = folder.display();
    run(command("sha256sum", &["--check", "--strict", "--quiet", SUMS]).current_dir(folder))
        .with_context(|| format!("{place} is not as `cargo xtask package` has left it"))?;

    let list = fs::read_to_string(folder.join(SUMS))?;
    let listed: BTreeMap<&str, &str> =
        list.lines().filter_map(|line| line.split_once("  ")).map(|it| (it.1, it.0)).collect();
    // Each format has its own spelling of what follows the three numbers.
    let numbers = VERSION.split(['-', '+']).next().unwrap_or(VERSION);
    for (name, sum) in &listed {
        ensure!(name.contains(numbers), "{place}/{name} is not of version {VERSION}");

        // GitHub would rename a Debian package of a pre-release so, and its checksum would fail.
        let published = name.replace('~', ".");
        fs::copy(folder.join(name), release.folder.join(&published))?;
        let other = sums.insert(published, (*sum).to_owned());
        ensure!(other.is_none_or(|other| other == *sum), "the processors' {name} differ");
    }

    for entry in fs::read_dir(folder)? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        if name != SUMS && !listed.contains_key(name.as_str()) {
            release.skip(&format!("{place}/{name}"), "its folder's SHA256SUMS does not list it");
        }
    }
    Ok(())
}

/// Replaces a wheel by one that names the oldest glibc that it runs on (PEP 600); returns its name.
/// PyPI refuses the plain tag `linux`.
fn name_glibc(release: &Release, wheel: &str) -> Result<String> {
    let folder = release.scratch.join("wheel");
    let mut repair = release.tool("auditwheel", &["repair", wheel, "--wheel-dir"]);
    // A second run must give the same bytes. This is 1980, when the time of zip files begins.
    run(repair.arg(&folder).env("SOURCE_DATE_EPOCH", "315532800"))?;

    let repaired = fs::read_dir(&folder)?.next().context("auditwheel has made no wheel")??;
    fs::remove_file(release.folder.join(wheel))?;
    fs::rename(repaired.path(), release.folder.join(repaired.file_name()))?;
    Ok(repaired.file_name().to_string_lossy().into_owned())
}

/// Lets the chart use the published images in place of those of a local build.
fn name_registry(release: &Release, registry: &str) -> Result<()> {
    run(release.tool("tar", &["-xzf", &chart(), "-C"]).arg(&release.scratch))?;

    let folder = release.scratch.join("stoa");
    let values = fs::read_to_string(folder.join("values.yaml"))?;
    let published = values.replace("repository: localhost/", &format!("repository: {registry}/"));
    ensure!(published != values, "the chart's values.yaml names no repository at localhost");
    fs::write(folder.join("values.yaml"), published)?;
    run(release.tool("helm", &["package"]).arg(folder))
}

//! Debian packages, from the control files in `deploy/debian`.

use std::fs;

use anyhow::{Context, Result};

use super::staging::{PROGRAMS, Staging, VERSION};
use crate::{
    architecture::Architecture,
    cross::sysroot,
    needs::{self, For},
    run::{at, output, run},
    system::Distribution,
};

/// Files of `deploy/`, and where the packages with the node install them.
const FILES: [(&str, &str); 6] = [
    ("systemd/stoa.service", "lib/systemd/system/stoa.service"),
    ("systemd/stoa-edge.service", "lib/systemd/system/stoa-edge.service"),
    ("systemd/page-recording.conf", "usr/share/doc/stoa/page-recording.conf"),
    ("systemd/sysusers.conf", "usr/lib/sysusers.d/stoa.conf"),
    ("systemd/edge.toml", "etc/stoa/edge.toml"),
    ("debian/needrestart.conf", "etc/needrestart/conf.d/stoa.conf"),
];

/// Builds a package of each program and `stoa-full` of both; returns their file names.
pub(super) fn packages(staging: &Staging, architecture: Architecture) -> Result<Vec<String>> {
    needs::packages(For::Deb)?;
    for name in ["stoa", "stoa-full"] {
        for (from, to) in FILES {
            staging.copy(at("deploy").join(from), &format!("{name}/{to}"))?;
        }
    }
    // The complete package has the node's scripts, and a control file of its own.
    staging.copy(at("deploy/debian/stoa"), "stoa-full/DEBIAN")?;

    // The node runs on every later release too, but the mixer only with this release's FFmpeg.
    let version = debian_version(VERSION);
    let mixer_version = format!("{version}+{}", Distribution::current()?.label());
    Ok(vec![
        package(staging, "stoa", &["stoa"], &version, architecture)?,
        package(staging, "stoa-mixer", &["stoa-mixer"], &mixer_version, architecture)?,
        package(staging, "stoa-full", &PROGRAMS, &mixer_version, architecture)?,
    ])
}

fn package(
    staging: &Staging,
    name: &str,
    programs: &[&str],
    version: &str,
    architecture: Architecture,
) -> Result<String> {
    let mut notices = Vec::new();
    for program in programs {
        staging.copy(format!("input/{program}"), &format!("{name}/usr/bin/{program}"))?;
        notices.push(fs::read_to_string(staging.path(&format!("input/{program}.copyright")))?);
    }
    let copyright = notices.join(&format!("\n{}\n\n", "=".repeat(78)));
    staging.write(&format!("{name}/usr/share/doc/{name}/copyright"), &copyright)?;

    let sizes = output(&mut staging.command("find", &[name, "-type", "f", "-printf", "%s\n"]))?;
    let kib: u64 = sizes.lines().flat_map(str::parse::<u64>).map(|size| size.div_ceil(1024)).sum();
    staging.copy(at("deploy/debian").join(name), &format!("{name}/DEBIAN"))?;

    let control = staging.path(name).join("DEBIAN/control");
    let filled = fs::read_to_string(&control)?
        .replace("${Version}", version)
        .replace("${source:Version}", &debian_version(VERSION))
        .replace("${Architecture}", architecture.debian_name())
        .replace("${Installed-Size}", &kib.to_string())
        .replace("${shlibs:Depends}", &libraries(staging, programs, architecture)?);
    fs::write(control, filled)?;
    staging.normalise(name)?;

    let file = format!("{name}_{version}_{}.deb", architecture.debian_name());
    let mut build = staging.command("dpkg-deb", &["--root-owner-group"]);
    build.args([if staging.fast { "-Znone" } else { "-Zxz" }, "--build", name]);
    run(build.arg(staging.out.join(&file)).env("SOURCE_DATE_EPOCH", staging.epoch.to_string()))?;
    Ok(file)
}

/// The packages of the libraries that programs link, as a `Depends` list.
fn libraries(staging: &Staging, programs: &[&str], architecture: Architecture) -> Result<String> {
    // dpkg-shlibdeps only runs in what looks like a source package.
    staging.write("debian/control", "Source: stoa\n")?;
    let mut search = staging.command("dpkg-shlibdeps", &["-O"]);
    if !architecture.is_native() {
        search.arg(format!("-S{}", sysroot::find_or_install()?.display()));
        search.env("DEB_HOST_ARCH", architecture.debian_name());
    }

    search.args(programs.iter().map(|program| format!("input/{program}")));
    let printed = output(search.env_remove("LD_LIBRARY_PATH"))?;
    let list = printed.trim().strip_prefix("shlibs:Depends=");
    list.map(String::from)
        .with_context(|| format!("dpkg-shlibdeps found no library in {programs:?}"))
}

/// For Debian, `1.0.0-rc.1` is later than `1.0.0`, and `1.0.0~rc.1` earlier.
fn debian_version(semver: &str) -> String {
    semver.replace('-', "~")
}

#[cfg(test)]
mod tests {
    use super::debian_version;

    #[test]
    fn a_release_candidate_sorts_before_its_release() {
        assert_eq!(["1.2.0", "1.2.0-rc.1"].map(debian_version), ["1.2.0", "1.2.0~rc.1"]);
    }
}

//! The files that others install. The same programs and commit give the same bytes.
//!
//! - [`debian`]: the packages `stoa`, `stoa-mixer` and `stoa-full`
//! - [`archive`]: the programs for other distributions, and the Helm chart
//! - [`image`]: container images
//! - [`sdk`]: the chat SDKs
//! - [`adapters`]: the same for the tests, with their conformance adapters
//! - [`licences`]: the notices that go with the programs
//! - [`staging`]: folders with fixed times and modes

mod adapters;
mod archive;
mod debian;
mod image;
mod licences;
mod sdk;
mod staging;
mod swift;

use std::{
    env, fs,
    path::{Path, PathBuf, absolute},
    process::Command,
};

use anyhow::{Context, Result, ensure};
use clap::{Args, ValueEnum};

pub(crate) use self::{adapters::prepare_adapters, swift::prepare_swift};
use self::{
    sdk::build_library,
    staging::{PROGRAMS, Staging, VERSION},
};
use crate::{
    architecture::Architecture,
    cross::{self, emulator},
    profile::Profile,
    release,
    run::{at, command, output, say, target},
};

/// What to package, and where to.
#[derive(Args)]
pub(crate) struct Options {
    /// The processor of the servers, if not this machine's. On x86-64, arm64 can be chosen; the
    /// files then go to target/package-arm64, and the chat SDKs are left out.
    #[arg(long)]
    arch: Option<Architecture>,
    /// A folder with stoa and stoa-mixer; without it, `cargo xtask release` builds them.
    #[arg(long, value_name = "DIR")]
    programs: Option<PathBuf>,
    /// A folder with libstoa_chat.so and sdk-bindgen, such as target/debug; without it, they are
    /// built for production.
    #[arg(long, value_name = "DIR")]
    library: Option<PathBuf>,
    /// Where the files go, if not to target/package.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Makes only these.
    #[arg(long, value_delimiter = ',')]
    only: Vec<Format>,
    /// The base image, of the release that the programs were built on, such as
    /// docker.io/library/debian:13-slim; without it, mmdebstrap makes one of this machine's.
    #[arg(long, value_name = "IMAGE")]
    base: Option<String>,
    /// Compresses little, for tests.
    #[arg(long)]
    fast: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Format {
    Deb,
    Archive,
    Chart,
    Image,
    /// Includes `image`, which is its base.
    MixerImage,
    /// The complete image. It includes the other two, which are its base.
    FullImage,
    Npm,
    Wheel,
    Jar,
    Swift,
}

/// The formats of [`image::NAMES`].
const IMAGES: [Format; 3] = [Format::Image, Format::MixerImage, Format::FullImage];
/// The formats with the chat SDKs' native library, which is compiled only for this machine.
const NATIVE_SDKS: [Format; 3] = [Format::Wheel, Format::Jar, Format::Swift];

impl Options {
    /// The architecture that was asked for, unless it is this machine's.
    fn foreign_architecture(&self) -> Option<Architecture> {
        self.arch.filter(|architecture| !architecture.is_native())
    }

    fn out(&self) -> Result<PathBuf> {
        let usual = match self.foreign_architecture() {
            Some(foreign) => target().join(format!("package-{}", foreign.debian_name())),
            None => target().join("package"),
        };
        Ok(absolute(self.out.as_ref().unwrap_or(&usual))?)
    }

    fn wants(&self, format: Format) -> bool {
        if !self.only.is_empty() {
            return self.only.contains(&format);
        }
        let is_sdk = format == Format::Npm || NATIVE_SDKS.contains(&format);
        !is_sdk || self.foreign_architecture().is_none()
    }

    fn wants_any(&self, formats: &[Format]) -> bool {
        formats.iter().any(|format| self.wants(*format))
    }
}

/// Makes the files and their `SHA256SUMS`.
///
/// # Errors
///
/// A program is missing, versions differ, or a tool fails.
pub(crate) fn package(options: &Options) -> Result<()> {
    if let Some(foreign) = options.foreign_architecture() {
        let name = foreign.debian_name();
        ensure!(!options.wants_any(&NATIVE_SDKS), "only an {name} machine makes its native SDKs");
    }
    let staging = Staging::new(options.out()?, epoch()?, options.fast)?;

    let mut files = server_files(&staging, options)?;
    files.extend(sdk_files(&staging, options)?);

    let sums = output(command("sha256sum", &[]).args(files).current_dir(&staging.out))?;
    fs::write(staging.out.join("SHA256SUMS"), &sums)?;
    say(&format!("\nin {}:\n{sums}", staging.out.display()));
    Ok(())
}

/// Makes the wanted files of the server; returns their names.
fn server_files(staging: &Staging, options: &Options) -> Result<Vec<String>> {
    let mut files = Vec::new();
    let last_image = IMAGES.iter().rposition(|format| options.wants(*format));
    if last_image.is_none() && !options.wants_any(&[Format::Chart, Format::Deb, Format::Archive]) {
        return Ok(files);
    }

    let architecture = options.arch.map_or_else(Architecture::native, Ok)?;
    let programs = match &options.programs {
        Some(programs) => absolute(programs)?,
        None if architecture.is_native() => release::release().map(|()| at(release::OUT))?,
        None => cross::build(Profile::Release)?,
    };
    check_programs(&programs, architecture)?;
    for program in PROGRAMS {
        staging.copy(programs.join(program), &format!("input/{program}"))?;
        let notice = licences::notice(program, architecture)?;
        staging.write(&format!("input/{program}.copyright"), &notice)?;
    }

    if options.wants(Format::Chart) {
        files.push(archive::chart(staging)?);
    }
    if options.wants(Format::Deb) {
        files.extend(debian::packages(staging, architecture)?);
    }
    if options.wants(Format::Archive) {
        files.push(archive::programs(staging, architecture)?);
    }
    if let Some(last) = last_image {
        files.extend(image::images(staging, architecture, options.base.as_deref(), last + 1)?);
    }
    Ok(files)
}

/// Makes the wanted files of the chat SDKs; returns their names.
fn sdk_files(staging: &Staging, options: &Options) -> Result<Vec<String>> {
    if options.wants_any(&NATIVE_SDKS) {
        let folder = match &options.library {
            Some(folder) => absolute(folder)?,
            None => build_library()?,
        };
        sdk::generate(staging, &folder)?;
    }

    let mut files = Vec::new();
    if options.wants(Format::Npm) {
        files.push(sdk::npm(staging)?);
    }
    if options.wants(Format::Wheel) {
        files.push(sdk::wheel(staging)?);
    }
    if options.wants(Format::Jar) {
        files.push(sdk::jar(staging, &[])?);
    }
    if options.wants(Format::Swift) {
        files.push(sdk::swift(staging)?);
    }
    Ok(files)
}

fn check_programs(folder: &Path, architecture: Architecture) -> Result<()> {
    for program in PROGRAMS {
        ensure!(folder.join(program).is_file(), "{} has no {program}", folder.display());
    }
    for path in PROGRAMS.map(|program| folder.join(program)) {
        let Some(found) = Architecture::of_program(&path)? else { continue };
        let found = found.debian_name();
        let wanted = architecture.debian_name();
        ensure!(found == wanted, "{} is for {found}, but --arch is {wanted}", path.display());
    }

    let mut stoa = if architecture.is_native() {
        Command::new(folder.join("stoa"))
    } else {
        cross::install_tools()?;
        emulator::emulated(&folder.join("stoa"))?
    };
    let printed = output(stoa.arg("--version"))?;
    let is_current = printed.split_whitespace().nth(1) == Some(VERSION);
    ensure!(is_current, "the program is {}, but Cargo.toml says {VERSION}", printed.trim());
    Ok(())
}

/// The time of every file, in Unix seconds: `SOURCE_DATE_EPOCH`, or that of the commit.
fn epoch() -> Result<u64> {
    let text = env::var("SOURCE_DATE_EPOCH")
        .or_else(|_| output(&mut command("git", &["log", "-1", "--format=%ct"])))
        .context("outside a git clone, set SOURCE_DATE_EPOCH")?;
    text.trim().parse().with_context(|| format!("SOURCE_DATE_EPOCH is {text:?}, not Unix seconds"))
}

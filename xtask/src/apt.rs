//! The distribution's packages: the list with its reasons, which of them are missing, and their
//! installation.

use std::{
    collections::BTreeSet,
    path::Path,
    process::{Command, Stdio},
};

use anyhow::{Result, bail};

use crate::{
    run::{command, output, run, say},
    system::{Distribution, exists, is_root},
};

/// For what a package is needed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum For {
    /// Building and running a node.
    Up,
    /// Building and running the mixer.
    Mixer,
    /// Making Debian packages; the tests need the same.
    Deb,
    /// Making container images.
    Image,
    /// Compiling and packaging for arm64 on x86-64.
    Cross,
    /// Running those packages under emulation.
    Emulation,
    /// Running packages and images in containers.
    Deploy,
    /// Making the programs for production; the tests need the same.
    Release,
    /// Making the chat SDKs; the tests need the same.
    Sdk,
    /// Making a Debian file system.
    Bootstrap,
    /// Making one, and running programs in it.
    Container,
    /// Installing from conda-forge on a machine without micromamba.
    Conda,
    /// Running the first tier of tests.
    FirstTests,
    /// Running every test.
    Test,
    /// Searching with libFuzzer.
    Fuzz,
    /// Counting the instructions of the hot paths.
    Counts,
}

impl For {
    /// Whether this purpose needs the packages that are listed for `other`.
    fn includes(self, other: Self) -> bool {
        match other {
            Self::Up => true,
            Self::Release => matches!(self, Self::Release | Self::Test),
            Self::Mixer => matches!(
                self,
                Self::Mixer
                    | Self::Release
                    | Self::FirstTests
                    | Self::Test
                    | Self::Fuzz
                    | Self::Cross
            ),
            Self::FirstTests => matches!(self, Self::FirstTests | Self::Test),
            Self::Deb => matches!(self, Self::Deb | Self::Test),
            Self::Sdk => matches!(self, Self::Sdk | Self::Test),
            Self::Conda => matches!(self, Self::Conda | Self::Sdk | Self::FirstTests | Self::Test),
            Self::Image => matches!(self, Self::Image | Self::Deploy | Self::Cross),
            Self::Container => matches!(self, Self::Container | Self::Deploy),
            Self::Bootstrap => matches!(
                self,
                Self::Bootstrap | Self::Container | Self::Image | Self::Deploy | Self::Cross
            ),
            Self::Test
            | Self::Fuzz
            | Self::Counts
            | Self::Deploy
            | Self::Cross
            | Self::Emulation => self == other,
        }
    }
}

/// A Debian package: its name, for what, and why.
pub(crate) struct Package(pub(crate) &'static str, pub(crate) For, pub(crate) &'static str);

/// Everything taken from the distribution, by names that Debian 12, Debian 13 and Ubuntu 24.04
/// share but for [`SNAPS_ON_UBUNTU`]. A machine without apt must bring the same by its own means.
const PACKAGES: &[Package] = &[
    Package("gcc", For::Up, "the linker of Rust programs, and the C parts of aws-lc and mimalloc"),
    Package("libc6-dev", For::Up, "C headers for the same"),
    Package("libclang-dev", For::Mixer, "reads FFmpeg's headers for the mixer"),
    Package("pkg-config", For::Mixer, "finds the libraries below"),
    Package("libavcodec-dev", For::Mixer, "codecs of the mixer"),
    Package("libavformat-dev", For::Mixer, "headers that those of the codecs name"),
    Package("libswscale-dev", For::Mixer, "scales video in the mixer"),
    Package("libswresample-dev", For::Mixer, "resamples audio there"),
    Package("libopus-dev", For::Mixer, "audio of the mixer"),
    Package("g++", For::Mixer, "compiles OpenH264 for the mixer, and libFuzzer's runtime"),
    Package(
        "nasm",
        For::Mixer,
        "makes OpenH264 three times as fast; it is compiled without if missing",
    ),
    // Debian's larger fonts for these languages take 90 MB, its smaller one has no Korean.
    Package("fonts-wqy-microhei", For::Mixer, "names in Chinese, Japanese and Korean in mixes"),
    Package("fonts-freefont-ttf", For::Mixer, "those in Hebrew, Arabic, Thai and scripts of India"),
    Package("fonts-symbola", For::Mixer, "emoji in mixes, as outlines"),
    Package("chromium", For::FirstTests, "the first of two browsers in every room test"),
    Package("chromium-headless-shell", For::FirstTests, "the same without windows, for most tests"),
    Package("firefox-esr", For::Test, "the second, driven over WebDriver BiDi"),
    Package("webkit2gtk-driver", For::Test, "Safari's engine, for the pages that need no WebRTC"),
    Package("gstreamer1.0-libav", For::Test, "its decoders of H.264 and AAC"),
    Package("python3", For::Conda, "installs from conda-forge and PyPI"),
    Package("python3-venv", For::Conda, "keeps the Python packages inside the clone"),
    Package("default-jdk-headless", For::Sdk, "packs and runs the jar"),
    Package("maven", For::Sdk, "fetches the Kotlin compiler and runs it"),
    Package("python3-gi", For::Test, "lets Python drive GStreamer"),
    Package("python3-gst-1.0", For::Test, "gives it GStreamer's own types"),
    Package("gir1.2-gst-plugins-bad-1.0", For::Test, "describes webrtcbin to Python"),
    Package("gstreamer1.0-plugins-base", For::Test, "test patterns and tones, Opus"),
    Package("gstreamer1.0-plugins-good", For::Test, "VP8 and RTP payloading"),
    Package(
        "gstreamer1.0-plugins-bad",
        For::Test,
        "webrtcbin: a WHIP sender not made by browser vendors",
    ),
    Package("gstreamer1.0-tools", For::Test, "gst-launch-1.0, which publishes by SRT"),
    Package("srt-tools", For::Test, "srt-live-transmit, which publishes by SRT"),
    Package("gstreamer1.0-nice", For::Test, "ICE for webrtcbin"),
    Package(
        "ffmpeg",
        For::Mixer,
        "processes the media library's files; in tests it pushes, plays and checks live streams",
    ),
    Package("zxing-cpp-tools", For::Test, "reads QR codes and barcodes for inspections"),
    Package("zint", For::Test, "draws such codes"),
    Package("mpv", For::Test, "a desktop player, which complains of what ffmpeg forgives"),
    Package("nginx-light", For::Test, "runs deploy/nginx.conf, and the module below"),
    Package("libnginx-mod-rtmp", For::Test, "an RTMP server not made by us, to push to"),
    Package("openssl", For::Test, "makes a certificate for TURN over TLS"),
    Package("haproxy", For::Test, "runs deploy/haproxy.cfg"),
    Package(
        "gir1.2-gst-rtsp-server-1.0",
        For::Test,
        "an RTSP server not made by us, to fetch streams from",
    ),
    Package("iproute2", For::Test, "gives nodes networks of their own, to part them"),
    Package("iptables", For::Test, "loses packets between them, one way or both"),
    Package("libfaketime", For::Test, "shifts the clock of one node"),
    Package("prometheus", For::Test, "promtool, which checks metrics and the manual's alerts"),
    Package("tshark", For::Test, "judges our SMPP and CMPP"),
    Package("kannel", For::Test, "an HTTP carrier of SMS not made by us"),
    Package("baresip-core", For::Test, "a softphone not made by us"),
    Package("sip-tester", For::Test, "SIPp, which plays a carrier by scripts"),
    Package("kamailio", For::Test, "a SIP proxy and registrar not made by us"),
    Package("libimage-exiftool-perl", For::Test, "writes metadata into photos, and looks for it"),
    Package("xvfb", For::Test, "the screen of a recorded web page"),
    Package("pulseaudio", For::Test, "its loudspeaker"),
    Package("chromium-sandbox", For::Test, "its browser's sandbox, where user namespaces are off"),
    Package("tesseract-ocr", For::Test, "reads the numbers in sprites, and burnt-in subtitles"),
    Package("fonts-dejavu-core", For::Test, "the letters of the texts that the engines read"),
    Package("procps", For::FirstTests, "pgrep, which finds the workers of a node"),
    Package("curl", For::FirstTests, "calls the node in the commands of the manual"),
    Package("jq", For::FirstTests, "reads JSON in those commands"),
    Package("zzuf", For::Test, "damages films"),
    Package("espeak-ng", For::Test, "speaks what subtitles are made of"),
    Package("xz-utils", For::Test, "unpacks the data that a released version stored"),
    Package("systemd", For::Test, "systemd-analyze, which checks the unit"),
    Package("valgrind", For::Counts, "callgrind, which counts instructions on any machine"),
    Package("dpkg-dev", For::Deb, "finds the packages of the libraries that programs link"),
    Package("mmdebstrap", For::Bootstrap, "makes Debian file systems without an image registry"),
    Package("distro-info-data", For::Image, "from which it knows the releases of Ubuntu"),
    Package("buildah", For::Image, "builds images without a daemon"),
    Package(
        "g++-aarch64-linux-gnu",
        For::Cross,
        "the linker and the C and C++ compilers for arm64",
    ),
    Package("qemu-user-static", For::Cross, "runs programs for arm64, as in building its images"),
    Package("arch-test", For::Cross, "tells mmdebstrap that they run"),
    Package("qemu-system-arm", For::Emulation, "boots a kernel for arm64, which has the sandboxes"),
    Package("cpio", For::Emulation, "packs that machine's files"),
    Package("umoci", For::Deploy, "unpacks images"),
    Package("skopeo", For::Deploy, "reads image archives as Docker and Podman do"),
    Package("docker-registry", For::Deploy, "a registry to publish images to"),
    Package("podman", For::Deploy, "runs the images, and serves Docker's API to Compose"),
    Package("runc", For::Deploy, "starts its containers, also where cgroups are of both versions"),
    Package("netavark", For::Deploy, "gives them a bridge and published ports"),
    Package("slirp4netns", For::Deploy, "forwards published ports as Docker Desktop does"),
    Package("systemd-container", For::Container, "systemd-nspawn, which runs containers"),
];

/// Debian's browsers. Ubuntu has no such packages, only snaps.
const SNAPS_ON_UBUNTU: [&str; 4] =
    ["chromium", "chromium-headless-shell", "chromium-sandbox", "firefox-esr"];

/// Services that Debian starts when it installs their package. Tests run private instances.
const SERVICES: [&str; 5] = ["docker-registry", "haproxy", "kannel", "nginx", "prometheus"];

/// A package of every release. Lists without it have not been fetched yet.
const ALWAYS_LISTED: &str = "bash";

/// The packages that a machine lacks, by what can be done about them.
#[derive(Default)]
pub(crate) struct Missing {
    /// Those that apt will be asked for.
    pub(crate) installable: Vec<&'static Package>,
    /// Those that Ubuntu has only as snaps.
    pub(crate) snaps: Vec<&'static Package>,
    /// Those that apt's lists do not have.
    pub(crate) unlisted: Vec<&'static Package>,
    /// Those of a machine without apt, which may well have them under other names.
    pub(crate) unmanaged: Vec<&'static Package>,
}

impl Missing {
    /// Finds what this machine lacks for a purpose. It changes nothing.
    pub(crate) fn find(purpose: For) -> Self {
        let installed = installed_names();
        let is_wanted = |package: &&Package| purpose.includes(package.1);
        let is_absent = |Package(name, ..): &&Package| match &installed {
            Some(installed) => !installed.contains(*name) && !has_substitute(name),
            None => !exists(name) && !has_substitute(name),
        };
        let absent: Vec<_> = PACKAGES.iter().filter(is_wanted).filter(is_absent).collect();

        if absent.is_empty() || !exists("apt-get") {
            return Self { unmanaged: absent, ..Self::default() };
        }

        let is_ubuntu = Distribution::current().is_ok_and(|system| system.is_ubuntu());
        let listed = listed_names(&absent);
        Self::classify(absent, is_ubuntu, &listed)
    }

    /// Sorts the absent packages of a machine with apt, whose lists have the names in `listed`.
    fn classify(absent: Vec<&'static Package>, is_ubuntu: bool, listed: &BTreeSet<String>) -> Self {
        let is_snap = |package: &&Package| is_ubuntu && SNAPS_ON_UBUNTU.contains(&package.0);
        let (snaps, others): (Vec<_>, Vec<_>) = absent.into_iter().partition(is_snap);

        // The lists may be old. An installation fetches them anew, and only then judges by them.
        let has_lists = listed.contains(ALWAYS_LISTED);
        if !has_lists || others.iter().any(|package| listed.contains(package.0)) {
            return Self { installable: others, snaps, ..Self::default() };
        }
        Self { unlisted: others, snaps, ..Self::default() }
    }
}

/// The names of the installed packages; `None`: the machine has no dpkg.
fn installed_names() -> Option<BTreeSet<String>> {
    let query = ["-W", "-f=${db:Status-Status} ${Package}\\n"];
    let printed = output(&mut command("dpkg-query", &query)).ok()?;

    let names = printed.lines().filter_map(|line| line.strip_prefix("installed "));
    Some(names.map(String::from).collect())
}

/// Whether the machine has something in place of a package: a C compiler, a JDK and Maven of any
/// origin will do.
fn has_substitute(package: &str) -> bool {
    match package {
        "gcc" | "libc6-dev" => exists("cc"),
        "default-jdk-headless" => exists("jar"),
        "maven" => exists("mvn"),
        _ => false,
    }
}

/// Which of these packages and [`ALWAYS_LISTED`] apt's lists have; none if it cannot read them.
fn listed_names(packages: &[&Package]) -> BTreeSet<String> {
    let mut madison = command("apt-cache", &["madison", ALWAYS_LISTED]);
    let Ok(table) = output(madison.args(names(packages))) else {
        return BTreeSet::new();
    };

    let rows = table.lines().filter_map(|row| row.split_once('|'));
    rows.map(|(name, _)| name.trim().to_owned()).collect()
}

/// The names of these packages.
pub(crate) fn names(packages: &[&Package]) -> Vec<&'static str> {
    packages.iter().map(|package| package.0).collect()
}

/// Fetches apt's lists. Returns those of `packages` that they have, and those that they lack.
///
/// # Errors
///
/// The user has no rights, or apt fails.
pub(crate) fn update(packages: &[&'static Package]) -> Result<Missing> {
    obtain_rights(packages)?;
    run(&mut as_root("apt-get", &["update", "-q"]))?;

    // apt-get only warns if it reaches no mirror.
    let listed = listed_names(packages);
    if !listed.contains(ALWAYS_LISTED) {
        bail!("apt has no lists of packages: see what apt-get update said above");
    }

    let (installable, unlisted) = packages.iter().partition(|package| listed.contains(package.0));
    Ok(Missing { installable, unlisted, ..Missing::default() })
}

/// Installs packages that [`update`] found, and turns off the [`SERVICES`] that came with them.
///
/// # Errors
///
/// apt fails.
pub(crate) fn install(packages: &[&Package]) -> Result<()> {
    let is_service = |name: &&str| Path::new("/etc/init.d").join(name).exists();
    let absent: Vec<&str> = SERVICES.into_iter().filter(|name| !is_service(name)).collect();

    // sudo would drop the variable from its environment, and tshark's package asks a question.
    let mut install = as_root("env", &["DEBIAN_FRONTEND=noninteractive", "apt-get", "install"]);
    run(install.args(["-y", "-q", "--no-install-recommends"]).args(names(packages)))?;

    for service in absent.into_iter().filter(is_service) {
        for (program, action) in [("invoke-rc.d", "stop"), ("update-rc.d", "disable")] {
            if let Err(error) = run(&mut as_root(program, &[service, action])) {
                say(&format!("the service {service} may still be on: {error:#}"));
            }
        }
    }
    Ok(())
}

/// Lets sudo ask for its password, if it is needed for `packages`.
///
/// # Errors
///
/// The user is not root, and sudo is missing or refuses them.
pub(crate) fn obtain_rights(packages: &[&Package]) -> Result<()> {
    if is_root() {
        return Ok(());
    }
    if !exists("sudo") {
        bail!(
            "neither root nor sudo here; run this as root, then try again: \
             apt-get update && apt-get install -y --no-install-recommends {}",
            names(packages).join(" ")
        );
    }
    run(&mut as_root("true", &[]))
}

/// A command that root runs: directly, or by sudo.
pub(crate) fn as_root(program: &str, args: &[&str]) -> Command {
    if is_root() {
        return command(program, args);
    }

    let mut sudo = command("sudo", &[program]);
    sudo.args(args).stdin(Stdio::inherit());
    sudo
}

#[cfg(test)]
mod tests {
    use super::{For, Missing, PACKAGES, names};

    fn classify(absent: &[&str], is_ubuntu: bool, listed: &[&str]) -> Missing {
        let absent = PACKAGES.iter().filter(|package| absent.contains(&package.0)).collect();
        let listed = listed.iter().map(|name| (*name).to_owned()).collect();
        Missing::classify(absent, is_ubuntu, &listed)
    }

    #[test]
    fn ubuntu_is_not_asked_for_browsers_and_debian_is() {
        let ubuntu = classify(&["chromium", "jq"], true, &["bash", "jq"]);
        assert_eq!(names(&ubuntu.installable), ["jq"]);
        assert_eq!(names(&ubuntu.snaps), ["chromium"]);

        let debian = classify(&["chromium", "jq"], false, &["bash", "chromium", "jq"]);
        assert_eq!(names(&debian.installable), ["chromium", "jq"]);
        assert!(debian.snaps.is_empty());
    }

    #[test]
    fn a_package_that_the_release_lacks_starts_no_installation() {
        let missing = classify(&["kannel"], false, &["bash"]);
        assert_eq!(names(&missing.unlisted), ["kannel"]);
        assert!(missing.installable.is_empty());
    }

    #[test]
    fn lists_that_are_about_to_be_fetched_rule_nothing_out() {
        for listed in [&[][..], &["bash", "jq"]] {
            let missing = classify(&["kannel", "jq"], false, listed);
            assert_eq!(names(&missing.installable), ["kannel", "jq"]);
            assert!(missing.unlisted.is_empty());
        }
    }

    #[test]
    fn the_tests_and_the_sdks_get_the_python_of_the_installer_and_a_node_does_not() {
        assert!(For::Test.includes(For::Conda));
        assert!(For::Sdk.includes(For::Conda));
        assert!(!For::Mixer.includes(For::Conda));
        assert!(!For::Conda.includes(For::Sdk));
    }
}

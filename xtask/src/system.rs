//! The system that this runs on: its programs, the user's rights, and the distribution. The mixer
//! links the distribution's FFmpeg, which so decides the name of the mixer's package and the base
//! of the images.

use std::fs;

use anyhow::{Context, Result, bail};

use crate::run::{command, output, search_path};

const OS_RELEASE: &str = "/etc/os-release";

/// Whether the commands of this program would find `program`.
pub(crate) fn exists(program: &str) -> bool {
    search_path().iter().any(|folder| folder.join(program).is_file())
}

/// Whether packages can be installed without asking for a password.
pub(crate) fn is_root() -> bool {
    output(&mut command("id", &["-u"])).is_ok_and(|uid| uid.trim() == "0")
}

/// A release of a Linux distribution, as os-release(5) describes it.
#[derive(Debug)]
pub(crate) struct Distribution {
    /// Such as `debian` or `ubuntu`.
    id: String,
    /// Such as `13` or `24.04`; empty for a rolling release.
    version: String,
    /// Such as `trixie`.
    codename: String,
}

impl Distribution {
    /// That of this machine.
    ///
    /// # Errors
    ///
    /// The machine does not say.
    pub(crate) fn current() -> Result<Self> {
        let text = fs::read_to_string(OS_RELEASE).context(OS_RELEASE)?;
        Ok(Self::parse(&text))
    }

    /// The newest release that Stoa is tested on.
    pub(crate) fn newest_debian() -> Self {
        Self { id: "debian".into(), version: "13".into(), codename: "trixie".into() }
    }

    fn parse(os_release: &str) -> Self {
        let value = |key: &str| {
            let quoted = os_release.lines().find_map(|line| line.strip_prefix(key));
            quoted.unwrap_or_default().trim().trim_matches(['"', '\'']).to_owned()
        };
        Self {
            id: value("ID="),
            version: value("VERSION_ID="),
            codename: value("VERSION_CODENAME="),
        }
    }

    /// Whether this is Ubuntu itself, and no distribution that is derived from it.
    pub(crate) fn is_ubuntu(&self) -> bool {
        self.id == "ubuntu"
    }

    /// Such as `debian13` or `ubuntu24.04`, in the characters of a Debian package's version.
    pub(crate) fn label(&self) -> String {
        let release = if self.version.is_empty() { &self.codename } else { &self.version };
        let characters = self.id.chars().chain(release.chars());
        characters.filter(|it| it.is_ascii_alphanumeric() || *it == '.').collect()
    }

    /// The last arguments before the target with which mmdebstrap makes this release.
    ///
    /// # Errors
    ///
    /// It is neither Debian nor Ubuntu.
    pub(crate) fn bootstrap_arguments(&self) -> Result<[&str; 2]> {
        let components = match self.id.as_str() {
            "debian" => "--components=main",
            // FFmpeg is not among the packages that Canonical maintains.
            "ubuntu" => "--components=main,universe",
            other => bail!(
                "only Debian and Ubuntu can be bootstrapped, and this is {other}; \
                 for images, name a base with the same libraries by --base"
            ),
        };
        Ok([components, &self.codename])
    }
}

#[cfg(test)]
mod tests {
    use super::Distribution;

    const DEBIAN: &str = "NAME=\"Debian\"\nVERSION_ID=\"13\"\nVERSION_CODENAME=trixie\nID=debian\n";
    const UBUNTU: &str =
        "VERSION_ID=\"24.04\"\nVERSION_CODENAME=noble\nID_LIKE=debian\nID=ubuntu\n";

    #[test]
    fn a_release_is_labelled_by_its_number_or_else_by_its_codename() {
        let label = |os_release| Distribution::parse(os_release).label();
        assert_eq!(label(DEBIAN), "debian13");
        assert_eq!(label(UBUNTU), "ubuntu24.04");
        assert_eq!(label("ID=debian\nVERSION_CODENAME=forky\n"), "debianforky");
        assert_eq!(label("ID='some-os'\nVERSION_ID=1_0\n"), "someos10");
    }

    #[test]
    fn debian_and_ubuntu_are_bootstrapped_as_themselves_and_others_not_at_all() {
        let arguments = |os_release| {
            Distribution::parse(os_release).bootstrap_arguments().map(|words| words.join(" "))
        };
        assert_eq!(arguments(DEBIAN).unwrap(), "--components=main trixie");
        assert_eq!(arguments(UBUNTU).unwrap(), "--components=main,universe noble");
        assert!(arguments("ID=fedora\nVERSION_ID=43\n").is_err());
    }
}

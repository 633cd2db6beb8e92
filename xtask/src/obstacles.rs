//! Which parts this system cannot run, and why. No test is skipped for an obstacle: it runs and
//! fails, and these sentences explain it.

use std::fs;

use crate::{
    apt::{self, For, Missing, Package},
    conda,
    system::is_root,
};

/// The bits of `CAP_NET_ADMIN` and `CAP_SYS_ADMIN`; see capabilities(7).
const NETWORKS_AND_MOUNTS: u64 = (1 << 12) | (1 << 21);

/// Whether the tests may make network namespaces and mount file systems.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rights {
    /// They may.
    Full,
    /// They run as root without the capabilities, as in a container by default.
    ConfinedRoot,
    /// They do not run as root.
    User,
}

impl Rights {
    /// The rights of a process with this text in `/proc/self/status`. Root is trusted to have them
    /// all if the text does not say.
    fn of(is_root: bool, status: &str) -> Self {
        let digits = status.lines().find_map(|line| line.strip_prefix("CapEff:"));
        let effective = digits.and_then(|digits| u64::from_str_radix(digits.trim(), 16).ok());
        let is_confined =
            effective.is_some_and(|bits| bits & NETWORKS_AND_MOUNTS != NETWORKS_AND_MOUNTS);

        match (is_root, is_confined) {
            (false, _) => Self::User,
            (true, true) => Self::ConfinedRoot,
            (true, false) => Self::Full,
        }
    }
}

/// What keeps the tests of a purpose from passing on this system, in one sentence each. It
/// changes nothing.
pub(crate) fn obstacles(purpose: For) -> Vec<String> {
    // Only Linux has the file.
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();

    let mut sentences = of_packages(&Missing::find(purpose));
    sentences.extend(conda::unsupported_platform().as_deref().map(of_platform));
    if purpose != For::FirstTests {
        sentences.extend(of_rights(Rights::of(is_root(), &status)));
    }
    sentences
}

/// The sentences about those of the missing packages that cannot be installed.
pub(crate) fn of_packages(missing: &Missing) -> Vec<String> {
    let mut sentences = Vec::new();

    if !missing.unmanaged.is_empty() {
        sentences.push(format!(
            "This system has no apt, so these Debian packages are neither checked nor installed, \
             and what needs one fails unless you install its equivalent: {}.",
            apt::names(&missing.unmanaged).join(", ")
        ));
    }

    if !missing.snaps.is_empty() {
        sentences.push(format!(
            "Ubuntu has its browsers only as snaps and not as the packages {}, so the tests that \
             open a browser or record a page fail unless you install the browsers yourself.",
            apt::names(&missing.snaps).join(", ")
        ));
    }

    sentences.extend(missing.unlisted.iter().map(|Package(name, _, why)| {
        format!(
            "The lists that apt has of this release lack {name} ({why}), so what needs it fails."
        )
    }));
    sentences
}

fn of_platform(platform: &str) -> String {
    format!(
        "Programs come from conda-forge only for Linux with glibc on x86_64 and aarch64, and this \
         is {platform}, so you must install Node.js 26 and the Python of .python-version \
         yourself, and the tests with FFmpeg 9 or SeaweedFS fail."
    )
}

fn of_rights(rights: Rights) -> Option<String> {
    let cause = match rights {
        Rights::Full => return None,
        Rights::ConfinedRoot => "Root lacks CAP_NET_ADMIN or CAP_SYS_ADMIN here, as in a container",
        Rights::User => "You are not root",
    };
    Some(format!(
        "{cause}, so the tests that make network namespaces (partitions, packet loss) or mount file \
         systems (full disks) fail."
    ))
}

#[cfg(test)]
mod tests {
    use super::{For, Missing, Package, Rights, of_packages, of_platform, of_rights};

    const CHROMIUM: &Package = &Package("chromium", For::Test, "a browser");
    const KANNEL: &Package = &Package("kannel", For::Test, "a carrier of SMS");

    #[test]
    fn what_can_be_installed_is_no_obstacle() {
        let missing = Missing { installable: vec![CHROMIUM, KANNEL], ..Missing::default() };
        assert!(of_packages(&missing).is_empty());
        assert_eq!(of_rights(Rights::Full), None);
    }

    #[test]
    fn snaps_and_unlisted_packages_are_named_with_their_consequence() {
        let missing =
            Missing { snaps: vec![CHROMIUM], unlisted: vec![KANNEL], ..Missing::default() };
        let [snaps, unlisted] = of_packages(&missing).try_into().unwrap();

        assert!(snaps.contains("packages chromium, so the tests that open a browser"), "{snaps}");
        assert!(unlisted.contains("lack kannel (a carrier of SMS), so"), "{unlisted}");
    }

    #[test]
    fn a_system_without_apt_gets_one_list_of_what_to_install() {
        let missing = Missing { unmanaged: vec![CHROMIUM, KANNEL], ..Missing::default() };
        let [sentence] = of_packages(&missing).try_into().unwrap();

        assert!(sentence.starts_with("This system has no apt"), "{sentence}");
        assert!(sentence.ends_with(": chromium, kannel."), "{sentence}");
    }

    #[test]
    fn a_platform_without_the_programs_is_named() {
        assert!(of_platform("linux on riscv64").contains("this is linux on riscv64, so"));
    }

    #[test]
    fn root_needs_both_capabilities() {
        let root = |bits| Rights::of(true, &format!("CapPrm:\t0\nCapEff:\t{bits}\nCapBnd:\t0\n"));

        assert_eq!(root("000001ffffffffff"), Rights::Full);
        // Docker's default, then with CAP_NET_ADMIN, then with CAP_SYS_ADMIN.
        for bits in ["00000000a80425fb", "00000000a80435fb", "00000000a82425fb"] {
            assert_eq!(root(bits), Rights::ConfinedRoot);
        }
        assert_eq!(Rights::of(true, ""), Rights::Full);
    }

    #[test]
    fn another_user_is_told_which_tests_need_root() {
        let sentence = of_rights(Rights::of(false, "CapEff:\t0000000000000000\n")).unwrap();
        assert!(sentence.starts_with("You are not root, so the tests that make network"));
    }
}

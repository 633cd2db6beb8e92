//! The identity of a program, as `stoa --version` prints it.

use std::fmt;

use proto::level::Level;

/// A program's version, commit and feature level.
///
/// A node reads this line from later programs: keep its form, and add only at the end of the list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BuildInfo {
    /// The release, and after a plus sign the start of the build id, if there is one.
    pub version: String,
    /// The commit, or `dev` or `unknown`.
    pub commit: String,
    /// The highest level that it can run.
    pub level: Level,
}

impl BuildInfo {
    /// Reads the output of `stoa --version`.
    pub(crate) fn parse(output: &str) -> Option<Self> {
        let line = output.lines().next()?.trim().strip_prefix("stoa ")?;
        let (release, details) = line.split_once(" (")?;
        let details: Vec<_> = details.strip_suffix(')')?.split(", ").collect();
        let detail = |name| details.iter().find_map(|detail| detail.strip_prefix(name));
        let build = detail("build ").map(|build| format!("+{build}")).unwrap_or_default();
        Some(Self {
            version: format!("{release}{build}"),
            commit: (*details.first()?).to_owned(),
            level: Level(detail("level ")?.parse().ok()?),
        })
    }
}

impl fmt::Display for BuildInfo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { version, commit, level } = self;
        match version.split_once('+') {
            Some((release, id)) => write!(f, "{release} ({commit}, level {level}, build {id})"),
            None => write!(f, "{version} ({commit}, level {level})"),
        }
    }
}

/// A version without its build id, which differs between architectures.
pub(crate) fn release(version: &str) -> &str {
    version.split_once('+').map_or(version, |(release, _)| release)
}

#[cfg(test)]
mod tests {
    use super::{BuildInfo, Level};

    #[test]
    fn the_version_line_is_read_as_it_was_printed() {
        for line in ["0.2.0 (1633759, level 1, build a1b2c3d4)", "1.0.0-rc.1 (dev, level 12)"] {
            assert_eq!(BuildInfo::parse(&format!("stoa {line}\n")).unwrap().to_string(), line);
        }
    }

    #[test]
    fn later_programs_are_understood_and_others_are_not() {
        let later = BuildInfo::parse("stoa 9.0.0 (abc, level 7, build 01, fips)\nmore\n").unwrap();
        assert_eq!((later.version.as_str(), later.level), ("9.0.0+01", Level(7)));
        for other in ["", "stoa ", "true (GNU coreutils) 9.1", "stoa 1 (abc, level x)"] {
            assert_eq!(BuildInfo::parse(other), None);
        }
    }
}

//! The check of a release's tag, and its notes.

use anyhow::{Context, Result, ensure};

/// The changelog's section on `version`, with the URL `sources` before each relative link.
pub(super) fn of_tag(
    tag: &str,
    version: &str,
    changelog: &str,
    sources: Option<&str>,
) -> Result<String> {
    ensure!(tag == format!("v{version}"), "the tag is {tag}, but Cargo.toml asks for v{version}");

    let mut sections = changelog.split("\n## ").filter_map(|section| section.split_once('\n'));
    let (heading, text) = sections
        .find(|(heading, text)| heading.split(' ').next() == Some(version) && text.trim() != "")
        .with_context(|| format!("the changelog has no section \"## {version}\""))?;
    ensure!(
        !heading.contains("unreleased"),
        "the changelog says \"## {heading}\": put the date there, and tag that commit"
    );

    // In a release's notes, GitHub shows every line break.
    let text = text.trim().replace("\n  ", " ");
    let mut pieces = text.split("](");
    let mut notes = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let is_absolute = piece.split(')').next().is_some_and(|link| link.contains("://"));
        notes.extend(["](", sources.filter(|_| !is_absolute).unwrap_or_default(), piece]);
    }
    Ok(notes + "\n")
}

#[cfg(test)]
mod tests {
    use super::of_tag;

    const CHANGELOG: &str = "# Changelog\n\n## 1.2.0 (unreleased)\n\n- Soon.\n\n## 1.1.1\n\n\
        ## 1.1.0-rc.1\n\n- Early.\n\n## 1.0.0 (2027-01-03)\n\n### Calls\n\n\
        - [Ours](docs/a.md#b) and\n  [theirs](https://c.example).\n\n## 0.9.0\n\n- Old.\n";

    #[test]
    fn the_notes_are_the_versions_section_with_links_that_work_on_the_forge() {
        assert_eq!(
            of_tag("v1.0.0", "1.0.0", CHANGELOG, Some("https://f/")).unwrap(),
            "### Calls\n\n- [Ours](https://f/docs/a.md#b) and [theirs](https://c.example).\n"
        );
    }

    #[test]
    fn a_tag_needs_the_workspaces_version_and_a_finished_section() {
        for (tag, version, reason) in [
            ("v0.9.0", "1.0.0", "asks for v1.0.0"),
            ("1.0.0", "1.0.0", "asks for v1.0.0"),
            ("v1.1.0", "1.1.0", "no section"),
            ("v1.1.1", "1.1.1", "no section"),
            ("v1.2.0", "1.2.0", "put the date there"),
        ] {
            let error = of_tag(tag, version, CHANGELOG, None).unwrap_err().to_string();
            assert!(error.contains(reason), "{tag}: {error}");
        }
    }
}

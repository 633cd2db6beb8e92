//! The release on GitHub, by its program `gh`.

use std::{process::Command, str::FromStr};

use anyhow::Result;

use super::{Release, VERSION, credential, files::SUMS, is_prerelease};
use crate::run::{output, run};

/// The file of the release's notes, beside its other files.
pub(super) const NOTES: &str = "NOTES.md";

/// A repository on GitHub or on a GitHub Enterprise Server.
#[derive(Clone)]
pub(super) struct Forge {
    host: String,
    /// As `OWNER/NAME`.
    repository: String,
}

/// How far a tag's release has come.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    Absent,
    Draft,
    Public,
}

impl FromStr for Forge {
    type Err = &'static str;

    fn from_str(url: &str) -> Result<Self, Self::Err> {
        let parts =
            url.trim_end_matches('/').strip_prefix("https://").and_then(|it| it.split_once('/'));
        let parts = parts.filter(|(_, repository)| repository.split('/').count() == 2);
        let (host, repository) = parts.ok_or("write https://HOST/OWNER/NAME")?;
        Ok(Self { host: host.to_owned(), repository: repository.to_owned() })
    }
}

impl Forge {
    /// The URL of the repository's root at a tag.
    pub(super) fn sources(&self, tag: &str) -> String {
        format!("https://{}/{}/blob/{tag}/", self.host, self.repository)
    }

    /// Reads the list of releases, because `gh release view` fails alike for one that is absent and
    /// for a forge that is down.
    pub(super) fn state(&self, release: &Release, tag: &str) -> Result<State> {
        let releases = format!("repos/{}/releases", self.repository);
        let filter = format!(".[] | select(.tag_name == \"{tag}\") | .draft");
        let drafts =
            output(&mut self.gh(release, &["api", "--paginate", &releases, "--jq", &filter]))?;
        Ok(match drafts.trim() {
            "" => State::Absent,
            drafts if drafts.contains("false") => State::Public,
            _ => State::Draft,
        })
    }

    /// Puts the files into the draft, in place of an earlier run's.
    pub(super) fn upload(&self, release: &Release, tag: &str, is_new: bool) -> Result<()> {
        if is_new {
            let create = ["release", "create", tag, "--draft", "--verify-tag", "--notes="];
            run(self.gh(release, &create).arg(format!("--title=Stoa {VERSION}")))?;
        }
        let mut upload = self.gh(release, &["release", "upload", tag, "--clobber", SUMS]);
        run(upload.args(&release.files))
    }

    pub(super) fn make_public(&self, release: &Release, tag: &str) -> Result<()> {
        let mut edit =
            self.gh(release, &["release", "edit", tag, "--draft=false", "--notes-file", NOTES]);
        edit.arg(format!("--prerelease={}", is_prerelease(VERSION)));
        run(&mut edit)
    }

    fn gh(&self, release: &Release, args: &[&str]) -> Command {
        let mut gh = release.tool("gh", args);
        gh.env("GH_HOST", &self.host).env("GH_REPO", &self.repository);
        gh.env("GH_NO_UPDATE_NOTIFIER", "1").env("DO_NOT_TRACK", "1");
        // gh gives `GH_TOKEN` only to GitHub's own hosts.
        gh.envs(credential("GH_TOKEN").map(|token| ("GH_ENTERPRISE_TOKEN", token)));
        gh
    }
}

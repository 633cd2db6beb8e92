//! The SDKs' packages. Their registries take a version once, so each is first asked for it.

use std::fs;

use anyhow::{Context, Result};
use serde_json::Value;

use super::{Options, Release, VERSION, credential, files::chart, input, is_prerelease};
use crate::run::{output, run, say};

/// Maven takes credentials only from a file of settings.
const MAVEN_SETTINGS: &str = "<settings><servers><server><id>release</id>\
    <username>${env.MAVEN_USER}</username><password>${env.MAVEN_TOKEN}</password>\
    </server></servers></settings>";
/// From version 3 on, it reads the project's description from the jar.
const MAVEN_DEPLOY: &str = "org.apache.maven.plugins:maven-deploy-plugin:3.2.0:deploy-file";

/// Publishes each package whose registry is named and has a token.
pub(super) fn publish(release: &mut Release, options: &Options) -> Result<()> {
    for file in release.files.clone().iter().filter(|file| **file != chart()) {
        let (kind, url) = match file.rsplit('.').next() {
            Some("tgz") => ("npm", &options.npm),
            Some("whl") => ("pypi", &options.pypi),
            Some("jar") => ("maven", &options.maven),
            _ => continue,
        };
        let variable = format!("{}_TOKEN", kind.to_uppercase());
        let what = format!("{file} for its registry");

        match (url, credential(&variable)) {
            (None, _) => release.skip(&what, &format!("there is no --{kind}")),
            (_, None) => release.skip(&what, &format!("{variable} is not set")),
            (Some(url), _) if kind == "npm" => npm(release, file, url.trim_end_matches('/'))?,
            (Some(url), Some(token)) if kind == "maven" => {
                maven(release, file, url.trim_end_matches('/'), &token)?;
            }
            (Some(url), Some(token)) => {
                let mut upload = release.tool("uv", &["publish", file, "--publish-url", url]);
                upload.arg("--check-url").args(&options.pypi_index);
                run(upload.args(["--no-cache", "--no-progress"]).env("UV_PUBLISH_TOKEN", token))?;
            }
        }
    }
    Ok(())
}

fn npm(release: &Release, file: &str, url: &str) -> Result<()> {
    let (_, place) = url.split_once("//").context("--npm is no URL")?;
    let settings = release.scratch.join("npmrc");
    fs::write(&settings, format!("//{place}/:_authToken=${{NPM_TOKEN}}\n"))?;
    let npm = |args: &[&str]| {
        let mut npm = release.tool("npm", args);
        npm.arg(format!("--registry={url}/")).arg("--userconfig").arg(&settings);
        npm.args(["--no-update-notifier", "--loglevel=warn"]);
        npm
    };

    let manifest = output(&mut release.tool("tar", &["-xzOf", file, "package/package.json"]))?;
    let manifest: Value = serde_json::from_str(&manifest)?;
    let name = manifest.get("name").and_then(Value::as_str).context("the package has no name")?;
    let known = output(&mut npm(&["view", &format!("{name}@{VERSION}"), "version"]));
    if known.is_ok_and(|version| version.trim() == VERSION) {
        say(&format!("{url} has {file} already"));
        return Ok(());
    }

    let tag = if is_prerelease(VERSION) { "--tag=next" } else { "--tag=latest" };
    run(&mut npm(&["publish", &format!("./{file}"), "--access=public", tag]))
}

fn maven(release: &Release, file: &str, url: &str, token: &str) -> Result<()> {
    let user = credential("MAVEN_USER").context("MAVEN_TOKEN needs MAVEN_USER")?;
    let entries = output(&mut release.tool("jar", &["--list", "--file", file]))?;
    let mut poms = entries.lines().filter_map(|entry| entry.strip_suffix("/pom.xml"));
    let (group, artifact) = poms
        .find_map(|folder| folder.strip_prefix("META-INF/maven/")?.split_once('/'))
        .with_context(|| format!("{file} has no pom.xml"))?;

    let group = group.replace('.', "/");
    let pom = format!("{url}/{group}/{artifact}/{VERSION}/{artifact}-{VERSION}.pom");
    let mut curl = release.tool("curl", &["-sSL", "-o/dev/null", "-w%{http_code}", "-K-", &pom]);
    curl.stdin(input(&format!("user = {:?}", format!("{user}:{token}")))?);
    if output(&mut curl)? == "200" {
        say(&format!("{url} has {file} already"));
        return Ok(());
    }

    let settings = release.scratch.join("settings.xml");
    fs::write(&settings, MAVEN_SETTINGS)?;
    let mut deploy = release.tool("mvn", &["--batch-mode", "--quiet", MAVEN_DEPLOY]);
    deploy.args([
        format!("-Dfile={file}"),
        format!("-Durl={url}"),
        "-DrepositoryId=release".into(),
    ]);
    run(deploy.arg("--global-settings").arg(settings))
}

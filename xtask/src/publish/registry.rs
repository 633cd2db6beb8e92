//! The images and the chart, in an OCI registry.

use std::{collections::BTreeMap, process::Command};

use anyhow::{Context, Result};

use super::{Release, VERSION, credential, files::chart, input, is_prerelease};
use crate::run::{output, run};

/// Pushes the archives of each image under one name for all processors, and then the chart.
pub(super) fn push(release: &Release, registry: &str) -> Result<()> {
    let token = credential("REGISTRY_TOKEN");
    let tool = |program, args: &[&str]| -> Command {
        let mut tool = release.tool(program, args);
        if token.is_some() {
            let login = release.scratch.join("login.json");
            tool.env("REGISTRY_AUTH_FILE", &login).env("HELM_REGISTRY_CONFIG", &login);
        }
        tool
    };
    let buildah = |args: &[&str]| {
        let store = ["--storage-driver=vfs", "--root=.scratch/store", "--runroot=.scratch/run"];
        tool("buildah", &[&store, args].concat())
    };

    if let Some(token) = &token {
        let user = credential("REGISTRY_USER").context("REGISTRY_TOKEN needs REGISTRY_USER")?;
        let host = registry.split('/').next().unwrap_or(registry);
        run(
            buildah(&["login", "--password-stdin", "--username", &user, host]).stdin(input(token)?)
        )?;
    }

    let mut images: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for file in release.files.iter().filter(|file| file.ends_with(".tar")) {
        if let Some((name, _)) = file.split_once("-image-") {
            images.entry(name).or_default().push(file);
        }
    }
    for (name, archives) in images {
        let list = format!("localhost/{name}:all");
        run(&mut buildah(&["manifest", "create", &list]))?;
        for archive in archives {
            // Straight from the archive, layers would be pushed uncompressed under the name of
            // gzip.
            let id =
                output(&mut buildah(&["pull", "--quiet", &format!("docker-archive:{archive}")]))?;
            let image = format!("containers-storage:{}", id.trim());
            run(&mut buildah(&["manifest", "add", &list, &image]))?;
        }
        for tag in tags(VERSION) {
            let place = format!("docker://{registry}/{name}:{tag}");
            // Only Docker's format has a place for a health check.
            let push = ["manifest", "push", "--all", "--format=v2s2", "--quiet", &list, &place];
            run(&mut buildah(&push))?;
        }
    }

    if release.files.contains(&chart()) {
        // Beside the images, it would take the name of the image `stoa`.
        run(&mut tool("helm", &["push", &chart(), &format!("oci://{registry}/charts")]))?;
    }
    Ok(())
}

/// Tags cannot have the `+` of build metadata.
fn tags(version: &str) -> Vec<String> {
    let latest = (!is_prerelease(version)).then(|| "latest".to_owned());
    [version.replace('+', "_")].into_iter().chain(latest).collect()
}

#[cfg(test)]
mod tests {
    use super::tags;

    #[test]
    fn a_prerelease_is_not_the_latest() {
        assert_eq!(tags("1.0.0-rc.1"), ["1.0.0-rc.1"]);
        assert_eq!(tags("1.0.0+build-2"), ["1.0.0_build-2", "latest"]);
    }
}

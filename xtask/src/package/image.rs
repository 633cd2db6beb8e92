//! Container images, built by buildah from the `Dockerfile` and finished programs.

use std::{fs, process::Command};

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::staging::{Staging, VERSION};
use crate::{
    architecture::Architecture,
    cross::emulator,
    needs::{self, For},
    run::{at, output, run},
    system::Distribution,
};

/// The images, which are stages of the `Dockerfile`. Each is the base of the next.
pub(super) const NAMES: [&str; 3] = ["stoa", "stoa-mixer", COMPLETE];
/// It has a health check, for which only Docker's format has a place.
const COMPLETE: &str = "stoa-full";

/// Builds the first `count` of [`NAMES`]; returns their file names.
pub(super) fn images(
    staging: &Staging,
    architecture: Architecture,
    base: Option<&str>,
    count: usize,
) -> Result<Vec<String>> {
    needs::packages(For::Image)?;
    if !architecture.is_native() {
        emulator::register()?;
    }

    staging.copy("input", "context/programs")?;
    staging.copy(at("deploy/entrypoint.sh"), "context/deploy/entrypoint.sh")?;
    staging.normalise("context")?;
    let base = base.map_or_else(|| bootstrap(staging, architecture), |base| Ok(base.to_owned()))?;

    // Stages that are given need not be built.
    let mut given = vec!["compiled=context".to_owned()];
    let mut files = Vec::new();
    for name in NAMES.into_iter().take(count) {
        build(staging, architecture, name, &base, &given)?;
        given.push(format!("{name}=docker-image://{}", tag(name)));
        let folder = export(staging, name)?;
        let file = format!("{name}-image-{VERSION}-{}.tar", architecture.kernel_name());
        files.push(staging.tar(&folder, file)?);
    }
    // Without root, the layers belong to subordinate users, whose files only buildah can remove.
    output(&mut buildah(staging, &["rmi", "--all", "--force"]))?;
    Ok(files)
}

/// Makes a base image of this machine's distribution without a registry, and returns its name.
fn bootstrap(staging: &Staging, architecture: Architecture) -> Result<String> {
    let distribution = Distribution::current()?;
    let architecture = architecture.debian_name();
    let label = format!("{}-{architecture}", distribution.label());
    let options = ["--variant=apt", &format!("--architectures={architecture}")];
    let root = needs::debian_root(&format!("base-{label}"), &distribution, &options)?;
    let name = format!("localhost/base:{label}");

    run(&mut buildah(staging, &["from", "--name=base", "scratch"]))?;
    run(&mut buildah(staging, &["config", "--arch", architecture, "base"]))?;
    run(buildah(staging, &["add", "--quiet", "base"]).arg(root).arg("/"))?;
    // A fixed time lets releases share this layer.
    run(&mut buildah(staging, &["commit", "--quiet", "--rm", "--timestamp=0", "base", &name]))?;
    Ok(name)
}

/// Builds the stage `name`. `given` has other stages' replacements, as `STAGE=SOURCE`.
fn build(
    staging: &Staging,
    architecture: Architecture,
    name: &str,
    base: &str,
    given: &[String],
) -> Result<()> {
    let mut build = buildah(staging, &["build", "--isolation=chroot", "--target", name]);
    build.args(["--tag", &tag(name), "--format", if name == COMPLETE { "docker" } else { "oci" }]);
    build.arg(format!("--platform=linux/{}", architecture.debian_name()));
    build.arg(format!("--timestamp={}", staging.epoch));
    build.arg(format!("--label=org.opencontainers.image.version={VERSION}"));
    build.arg(format!("--build-arg=BASE={base}"));
    build.args(given.iter().map(|stage| format!("--build-context={stage}")));
    run(build.arg("--file").arg(at("Dockerfile")).arg("context"))
}

/// Writes an image into a folder whose archive `docker load` reads; returns that folder. Those of
/// the smaller images are OCI layouts too.
fn export(staging: &Staging, name: &str) -> Result<String> {
    let (tag, folder) = (tag(name), format!("image-{name}"));
    let read = |path: &str| -> Result<Value> {
        Ok(serde_json::from_slice(&fs::read(staging.path(&folder).join(path))?)?)
    };
    let level = if staging.fast { "--compression-level=1" } else { "--compression-level=9" };
    let mut push = buildah(staging, &["push", "--quiet", "--compression-format=gzip", level, &tag]);

    let (blobs, manifest) = if name == COMPLETE {
        run(push.arg(format!("dir:{folder}")))?;
        fs::remove_file(staging.path(&folder).join("version"))?;
        ("", read("manifest.json")?)
    } else {
        run(push.arg(format!("oci:{folder}:{tag}")))?;
        let blobs = "blobs/sha256/";
        (blobs, read(&blob(blobs, read("index.json")?.pointer("/manifests/0"))?)?)
    };

    let layers = manifest.get("layers").and_then(Value::as_array).context("no image layers")?;
    let layers = layers.iter().map(|layer| blob(blobs, Some(layer))).collect::<Result<Vec<_>>>()?;
    let mut config = blob(blobs, manifest.get("config"))?;
    if name == COMPLETE {
        let settings = without_build_container(read(&config)?);
        fs::remove_file(staging.path(&folder).join(&config))?;
        config = String::from("config.json");
        staging.write(&format!("{folder}/{config}"), &settings.to_string())?;
    }

    let docker = json!([{ "Config": config, "Layers": layers, "RepoTags": [tag] }]);
    staging.write(&format!("{folder}/manifest.json"), &docker.to_string())?;
    Ok(folder)
}

/// In Docker's format, an image's settings name the container that built it, which is random.
fn without_build_container(mut settings: Value) -> Value {
    for (parent, field) in [("", "container"), ("", "container_config"), ("/config", "Hostname")] {
        if let Some(fields) = settings.pointer_mut(parent).and_then(Value::as_object_mut) {
            fields.remove(field);
        }
    }
    settings
}

/// The path of the blob that a descriptor names, if the paths of blobs begin with `blobs`.
fn blob(blobs: &str, descriptor: Option<&Value>) -> Result<String> {
    let digest = descriptor.and_then(|descriptor| descriptor.get("digest")?.as_str());
    let hash = digest.and_then(|digest| digest.strip_prefix("sha256:"));
    Ok(format!("{blobs}{}", hash.context("an image's descriptor has no SHA-256 digest")?))
}

/// Tags cannot have the `+` of build metadata.
fn tag(name: &str) -> String {
    format!("localhost/{name}:{}", VERSION.replace('+', "_"))
}

/// buildah with a store of its own, which works on any file system.
fn buildah(staging: &Staging, args: &[&str]) -> Command {
    let mut buildah = staging.command("buildah", &["--storage-driver=vfs"]);
    buildah.arg("--root").arg(staging.path("store")).arg("--runroot").arg(staging.path("run"));
    buildah.args(args);
    buildah
}

//! `stoa models list` and `verify`.

use std::collections::BTreeSet;

use anyhow::bail;
use cluster_admin::say;
use media_sandbox::engines::{
    CONDA_FORGE, Catalog, Engine, Engines, Model, Origin, PYPI_FILES, Pin, Runtime, megabytes,
};

use super::install::conclude;
use crate::config::Config;

pub(super) fn list(config: &Config) -> anyhow::Result<()> {
    let engines = config.engines();
    let catalog = Catalog::built_in();
    say(&format!("engines in {}", engines.folder().display()))?;

    for engine in Engine::ALL {
        let runtime = catalog.runtime(engine, &media_sandbox::engines::platform());
        let state = match (engines.find(engine), &runtime) {
            (Ok(installed), _) => format!("installed with the model {}", installed.model),
            (Err(fault), _) if engines.has(engine) => fault.message,
            (Err(_), Ok(_)) => "not installed".to_owned(),
            (Err(_), Err(error)) => error.to_string(),
        };
        say("")?;
        say(&format!("{engine}, for {}: {state}", engine.purpose()))?;

        if let Ok(runtime) = runtime {
            say(&format!("  programs: {}", size_and_licenses(runtime.pins())))?;
        }
        for model in catalog.models(engine) {
            say(&format!("  model {}: {}", model.name, size_and_licenses(model.pins())))?;
        }
    }
    Ok(())
}

/// One line for each file of each engine, in columns for scripts. An engine without a build for
/// the platform has only its models, which the operator's own program can use.
pub(super) fn list_files(config: &Config, platform: Option<&str>) -> anyhow::Result<()> {
    let catalog = Catalog::built_in();
    let machine = media_sandbox::engines::platform();
    let platform = platform.unwrap_or_else(|| catalog.platform_of_downloads(&machine));
    let source = config.media.speech.source.base();

    for engine in Engine::ALL {
        let packages = catalog.runtime(engine, platform).into_iter().flat_map(Runtime::pins);
        for pin in packages.chain(catalog.models(engine).iter().flat_map(Model::pins)) {
            let Pin { name, bytes, sha256, path, .. } = pin;
            let server = match pin.origin {
                Origin::Channel => CONDA_FORGE,
                Origin::Pypi => PYPI_FILES,
                Origin::Hub => source,
            };
            say(&format!("{engine} {name} {bytes} {sha256} {server}/{path}"))?;
        }
    }
    Ok(())
}

pub(super) async fn verify(config: &Config) -> anyhow::Result<()> {
    let engines = config.engines();
    let mut outcomes = Vec::new();
    for engine in Engine::ALL {
        outcomes.push((engine, verify_one(&engines, engine).await));
    }
    conclude(&outcomes, "whole")
}

async fn verify_one(engines: &Engines, engine: Engine) -> anyhow::Result<String> {
    if !engines.has(engine) {
        return Ok("not installed".to_owned());
    }
    let damaged = engines.damaged_files(engine).await?;
    if damaged.is_empty() {
        return Ok("whole".to_owned());
    }

    let names: Vec<_> = damaged.iter().map(|path| path.display().to_string()).collect();
    bail!("changed or missing: {}; run `stoa models install {engine}`", names.join(", "))
}

fn size_and_licenses<'a>(pins: impl Iterator<Item = &'a Pin>) -> String {
    let mut bytes = 0;
    let mut licenses = BTreeSet::new();
    for pin in pins {
        bytes += pin.bytes;
        licenses.insert(pin.license.as_str());
    }
    format!("{} to download; {}", megabytes(bytes), Vec::from_iter(licenses).join(", "))
}

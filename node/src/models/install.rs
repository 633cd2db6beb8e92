//! `stoa models install`, `download` and `remove`.

use std::path::Path;

use anyhow::{Context as _, ensure};
use cluster_admin::say;
use media_sandbox::engines::{
    Catalog, Engine, Event, Installer, Model, ModelChoice, Report, Sources,
};

use super::{Order, progress::Progress, self_test::SelfTest};
use crate::config::Config;

/// Installs each engine that can be installed, and ends with a line about each.
pub(super) async fn install(config: &Config, order: &Order, is_tested: bool) -> anyhow::Result<()> {
    let engines = order.engines()?;
    let sources = order.sources(config)?;
    let catalog = Catalog::built_in();
    let platform = media_sandbox::engines::platform();
    let progress = Progress::default();
    let report = |event: Event<'_>| progress.show(event);

    let folder = config.engines();
    progress.line(&format!("installing into {}", folder.folder().display()));
    let installer = Installer::open(&catalog, &platform, folder, &report).await?;
    let self_test = is_tested.then(|| SelfTest::start(config, installer.temporary_folder()));
    let self_test = self_test.transpose()?;

    let mut outcomes = Vec::new();
    for engine in engines {
        if let Some(omission) = order.omission(&catalog, engine, &platform) {
            outcomes.push((engine, Ok(omission)));
            continue;
        }

        progress.line(&format!("{engine}: {}", engine.purpose()));
        let outcome = async {
            let choice = order.choice(engine, config);
            let Some(staged) = installer.stage(engine, &choice, &sources).await? else {
                return anyhow::Ok("up to date".to_owned());
            };
            let tested = match &self_test {
                Some(self_test) => self_test.run(&staged).await?,
                None => "not tested".to_owned(),
            };
            installer.commit(&staged)?;
            Ok(format!("installed with the model {}, {tested}", staged.installed.model))
        };
        outcomes.push((engine, outcome.await));
    }

    if outcomes.iter().all(|(_, outcome)| outcome.is_ok()) {
        installer.discard_downloads()?;
    }
    if let Some(name) = order.speech_model.as_ref().filter(|it| **it != config.media.speech.model) {
        progress.line(&format!("note: the node uses {name} once media.speech.model names it"));
    }
    progress.clear();
    conclude(&outcomes, "installed")
}

/// Fills a folder for `install --from` on a platform, by default this machine's.
pub(super) async fn download(
    config: &Config,
    order: &Order,
    to: &Path,
    platform: Option<&str>,
) -> anyhow::Result<()> {
    let engines = order.engines()?;
    let sources = order.sources(config)?;
    let catalog = Catalog::built_in();
    let machine = media_sandbox::engines::platform();
    let platform = platform.unwrap_or_else(|| catalog.platform_of_downloads(&machine));
    let progress = Progress::default();
    let report = |event: Event<'_>| progress.show(event);
    std::fs::create_dir_all(to).with_context(|| format!("making {}", to.display()))?;

    let mut outcomes = Vec::new();
    for engine in engines {
        if let Some(omission) = order.omission(&catalog, engine, platform) {
            outcomes.push((engine, Ok(omission)));
            continue;
        }

        progress.line(&format!("{engine}: {}", engine.purpose()));
        let choice = order.choice(engine, config);
        let saved = save(&catalog, engine, platform, &choice, &sources, to, &report).await;
        outcomes.push((engine, saved));
    }
    progress.clear();
    conclude(&outcomes, "downloaded")
}

pub(super) async fn remove(config: &Config, engines: &[Engine]) -> anyhow::Result<()> {
    let folder = config.engines();
    ensure!(folder.folder().is_dir(), "there is no folder {}", folder.folder().display());
    let catalog = Catalog::built_in();
    let platform = media_sandbox::engines::platform();
    let progress = Progress::default();
    let report = |event: Event<'_>| progress.show(event);

    let installer = Installer::open(&catalog, &platform, folder, &report).await?;
    let remove = |engine: &Engine| {
        let text = |was_there| if was_there { "removed" } else { "was not installed" }.to_owned();
        (*engine, installer.remove(*engine).map(text).map_err(anyhow::Error::from))
    };
    let outcomes: Vec<_> = engines.iter().map(remove).collect();
    installer.discard_downloads()?;
    conclude(&outcomes, "removed")
}

/// Prints a line for each engine, and fails if one has.
pub(super) fn conclude(
    outcomes: &[(Engine, anyhow::Result<String>)],
    wanted: &str,
) -> anyhow::Result<()> {
    let mut failed = Vec::new();
    for (engine, outcome) in outcomes {
        match outcome {
            Ok(text) => say(&format!("{engine}: {text}"))?,
            Err(error) => {
                say(&format!("{engine}: failed: {error:#}"))?;
                failed.push(engine.name());
            }
        }
    }
    ensure!(failed.is_empty(), "not {wanted}: {}", failed.join(", "));
    Ok(())
}

async fn save(
    catalog: &Catalog,
    engine: Engine,
    platform: &str,
    choice: &ModelChoice,
    sources: &Sources,
    to: &Path,
    report: Report<'_>,
) -> anyhow::Result<String> {
    let models = catalog.chosen(engine, choice)?;
    let runtime = catalog.runtime(engine, platform)?;
    let pins: Vec<_> = runtime.pins().chain(models.into_iter().flat_map(Model::pins)).collect();

    report(Event::Planned(&pins));
    for pin in &pins {
        sources.save(pin, to, report).await?;
    }
    Ok(format!("{} files are in {}", pins.len(), to.display()))
}

//! The files that a node's scrub reads beside its log, its rows and the stored files.

use std::{path::PathBuf, sync::Arc, time::Duration};

use applications::Registrar;
use cluster_admin::{NodeFiles, UpkeepSettings, join::JoinService};
use cluster_raft::{DataFault, ScrubReport};
use cluster_tls::Tls;
use futures_util::future::BoxFuture;
use im_search::Index;
use media_sandbox::engines::{Engine, Engines};
use platform_runtime::spawn;

use crate::{base::Base, chat::ChatServices};

pub(crate) fn settings(base: &Base, tls: &Tls, services: &ChatServices) -> UpkeepSettings {
    let Base { config, join, shared, index, .. } = base;
    let search = SearchFiles { index: index.clone(), folder: crate::search_index::folder(config) };
    let days = config.storage.scrub_days;
    UpkeepSettings {
        data: config.data.clone(),
        cluster_folder: crate::log::directory(&config.data),
        scrub_every: (days > 0).then(|| Duration::from_hours(24) * days),
        files: vec![
            Arc::new(MeshKeys(join.clone())),
            Arc::new(HttpsKeys(tls.clone())),
            Arc::new(MasterKeyFile(shared.applications.clone())),
            Arc::new(search),
            Arc::new(EngineFiles(config.engines())),
        ],
        erase_files: services.erase_files(),
        purge_within: Duration::from_hours(config.chat.purge_within_hours.into()),
    }
}

struct MeshKeys(JoinService);

impl NodeFiles for MeshKeys {
    fn name(&self) -> &'static str {
        "the node's identity"
    }

    fn scrub(&self) -> BoxFuture<'_, anyhow::Result<ScrubReport>> {
        let join = self.0.clone();
        Box::pin(async move { Ok(spawn::blocking(move || join.scrub_identity()).await?) })
    }
}

struct HttpsKeys(Tls);

impl NodeFiles for HttpsKeys {
    fn name(&self) -> &'static str {
        "the keys of HTTPS"
    }

    fn scrub(&self) -> BoxFuture<'_, anyhow::Result<ScrubReport>> {
        Box::pin(async {
            let found = self.0.scrub_keys().await?;
            let what = |path: &PathBuf| format!("{} was not the key that it names", path.display());
            let mended = found.mended.iter().map(|path| DataFault::Mended { what: what(path) });
            let damaged = found.damaged.iter().map(|path| DataFault::Damaged {
                what: what(path),
                remedy: "No node in reach has it. Delete it and restart the node, which orders a new certificate if it needs one.".to_owned(),
            });
            Ok(ScrubReport { bytes: found.bytes, faults: mended.chain(damaged).collect() })
        })
    }
}

struct MasterKeyFile(Registrar);

impl NodeFiles for MasterKeyFile {
    fn name(&self) -> &'static str {
        "the master key"
    }

    fn scrub(&self) -> BoxFuture<'_, anyhow::Result<ScrubReport>> {
        let registrar = self.0.clone();
        Box::pin(async move {
            let damage = spawn::blocking(move || registrar.scrub_master_key()).await?;
            let fault = damage.map(|(path, rewritten)| {
                let what = format!("{} was wrong or missing", path.display());
                DataFault::after_rewrite(what, rewritten)
            });
            Ok(ScrubReport { bytes: 0, faults: fault.into_iter().collect() })
        })
    }
}

struct SearchFiles {
    index: Index,
    folder: PathBuf,
}

impl NodeFiles for SearchFiles {
    fn name(&self) -> &'static str {
        "the search index"
    }

    fn scrub(&self) -> BoxFuture<'_, anyhow::Result<ScrubReport>> {
        let index = self.index.clone();
        Box::pin(async move {
            let found = spawn::blocking(move || index.verify()).await??;
            let mended = found.damage.map(|damage| DataFault::Mended {
                what: format!("{} is built again ({damage})", self.folder.display()),
            });
            Ok(ScrubReport { bytes: found.bytes, faults: mended.into_iter().collect() })
        })
    }

    fn erase_deleted(&self) -> Option<BoxFuture<'_, anyhow::Result<()>>> {
        let index = self.index.clone();
        Some(Box::pin(async move { Ok(spawn::blocking(move || index.erase_removed()).await??) }))
    }
}

struct EngineFiles(Engines);

impl NodeFiles for EngineFiles {
    fn name(&self) -> &'static str {
        "the installed engines"
    }

    fn scrub(&self) -> BoxFuture<'_, anyhow::Result<ScrubReport>> {
        Box::pin(async {
            let mut report = ScrubReport::default();
            for engine in Engine::ALL.into_iter().filter(|engine| self.0.has(*engine)) {
                let what = match self.0.damaged_files(engine).await {
                    Ok(paths) => {
                        let Some(first) = paths.first() else { continue };
                        format!("{} has changed or is missing", first.display())
                    }
                    Err(error) => format!("{:#}", anyhow::Error::new(error)),
                };
                let remedy = format!(
                    "Run `stoa models install {engine}` on the node, and then `stoa cluster scrub`."
                );
                report.faults.push(DataFault::Damaged { what, remedy });
            }
            Ok(report)
        })
    }
}

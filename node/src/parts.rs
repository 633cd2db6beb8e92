//! The list of a node's running parts, which takes all of them through each step of its life.

use std::time::Duration;

use cluster_http::part::{Part, Routes, Stage};
use futures_util::future::{BoxFuture, join_all};

use crate::config::Config;

/// Reads the settings of a part from the configuration.
type Section<P> = fn(&Config) -> anyhow::Result<<P as Part>::Settings>;

/// A reload that is prepared, and can no longer fail.
type Change<'a> = Box<dyn FnOnce() + Send + 'a>;

/// The parts of a node, in the order in which they are reloaded.
#[derive(Default)]
pub(crate) struct Parts(Vec<Box<dyn AnyPart>>);

impl Parts {
    /// Adds a part that no reload changes.
    pub(crate) fn with(self, part: impl Part<Settings = ()>) -> Self {
        self.with_settings(part, |_| Ok(()))
    }

    /// Adds a part, and says what it takes from a reloaded configuration.
    pub(crate) fn with_settings<P: Part>(mut self, part: P, section: Section<P>) -> Self {
        self.0.push(Box::new((part, section)));
        self
    }

    pub(crate) fn routes(&self) -> Routes {
        self.0.iter().map(|part| part.routes()).fold(Routes::default(), Routes::merge)
    }

    /// Reads the settings of all parts, and changes nothing until the result is called.
    pub(crate) fn prepare_reload(&self, next: &Config) -> anyhow::Result<Change<'_>> {
        let changes = self.0.iter().map(|part| part.prepare_reload(next));
        let changes = changes.collect::<anyhow::Result<Vec<_>>>()?;
        Ok(Box::new(move || changes.into_iter().for_each(|change| change())))
    }

    pub(crate) async fn drain(&self, within: Duration) {
        join_all(self.0.iter().map(|part| part.drain(within))).await;
    }

    /// Takes all parts through these stages. In each, the last part of the list begins.
    pub(crate) async fn stop(&self, stages: &[Stage]) {
        for stage in stages {
            join_all(self.0.iter().rev().map(|part| part.stop(*stage))).await;
        }
    }
}

/// A [`Part`] with its [`Section`], whatever their types are.
trait AnyPart: Send + Sync {
    fn routes(&self) -> Routes;
    fn prepare_reload(&self, next: &Config) -> anyhow::Result<Change<'_>>;
    fn drain(&self, within: Duration) -> BoxFuture<'_, ()>;
    fn stop(&self, stage: Stage) -> BoxFuture<'_, ()>;
}

impl<P: Part> AnyPart for (P, Section<P>) {
    fn routes(&self) -> Routes {
        self.0.routes()
    }

    fn prepare_reload(&self, next: &Config) -> anyhow::Result<Change<'_>> {
        let settings = self.1(next)?;
        Ok(Box::new(move || self.0.reload(settings)))
    }

    fn drain(&self, within: Duration) -> BoxFuture<'_, ()> {
        Box::pin(self.0.drain(within))
    }

    fn stop(&self, stage: Stage) -> BoxFuture<'_, ()> {
        Box::pin(self.0.stop(stage))
    }
}

#[cfg(test)]
mod tests {
    use platform_auth::Reloadable;

    use super::{Config, Parts};

    #[test]
    fn a_reload_that_one_part_refuses_changes_no_other() {
        let first = Reloadable::new(0);
        let config = Config::default();
        let parts = Parts::default().with_settings(first.clone(), |_| Ok(1));
        drop(parts.prepare_reload(&config).unwrap());
        assert_eq!(*first.get(), 0);

        let parts = parts.with_settings(Reloadable::new(0), |_| anyhow::bail!("invalid"));
        assert!(parts.prepare_reload(&config).is_err());
        assert_eq!(*first.get(), 0);
    }
}

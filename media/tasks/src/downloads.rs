//! The inputs of open tasks on this node, so that the steps of a task fetch each only once.

use std::{collections::VecDeque, path::PathBuf, sync::Arc};

use media_library::sources::Outline;
use media_model::{Fault, location::ObjectPath};
use media_sandbox::{Sandbox, Workspace};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::OnceCell;
use tokio_util::sync::CancellationToken;

/// The inputs that are kept while no step uses them.
const IDLE_MAX: usize = 8;
const FILE_NAME: &str = "input";

/// Where the bytes of an input are.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Origin {
    Blob(String),
    Url(String),
    Object(ObjectPath),
}

type Slot = Arc<OnceCell<(Workspace, Arc<Outline>)>>;

/// A local file, which stays for as long as this does.
pub(crate) struct Download {
    pub(crate) path: PathBuf,
    pub(crate) outline: Arc<Outline>,
    _slot: Slot,
}

/// By task and origin, the least recently used first.
#[derive(Default)]
pub(crate) struct Downloads(Mutex<VecDeque<(String, Origin, Slot)>>);

impl Downloads {
    /// A task's input. Unless it is here or under way, `fetch` writes it to the path given.
    pub(crate) async fn get<F: Future<Output = Result<Outline, Fault>>>(
        &self,
        (task, origin): (&str, &Origin),
        sandbox: &Sandbox,
        fetch: impl FnOnce(PathBuf) -> F,
    ) -> Result<Download, Fault> {
        let slot = self.slot(task, origin);
        let fetching = || async {
            let folder = sandbox.workspace(CancellationToken::new())?;
            fetch(folder.path(FILE_NAME)).await.map(|outline| (folder, Arc::new(outline)))
        };
        let (folder, outline) = slot.get_or_try_init(fetching).await?;
        Ok(Download { path: folder.path(FILE_NAME), outline: Arc::clone(outline), _slot: slot })
    }

    /// Deletes a task's inputs, once no step uses them.
    pub(crate) fn forget(&self, task: &str) {
        self.slots().retain(|(owner, ..)| owner != task);
    }

    fn slot(&self, task: &str, origin: &Origin) -> Slot {
        let mut slots = self.slots();
        let known = slots.iter().position(|(owner, from, _)| owner == task && from == origin);
        let slot =
            known.and_then(|index| slots.remove(index)).map_or_else(Slot::default, |it| it.2);
        slots.push_back((task.to_owned(), origin.clone(), Arc::clone(&slot)));
        let is_idle = |(.., slot): &(String, Origin, Slot)| Arc::strong_count(slot) == 1;
        let mut excess = slots.iter().filter(|it| is_idle(it)).count().saturating_sub(IDLE_MAX);
        slots.retain(|entry| {
            let is_evicted = excess > 0 && is_idle(entry);
            excess -= usize::from(is_evicted);
            !is_evicted
        });
        slot
    }

    fn slots(&self) -> MutexGuard<'_, VecDeque<(String, Origin, Slot)>> {
        self.0.lock()
    }
}

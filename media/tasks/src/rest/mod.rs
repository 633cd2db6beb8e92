//! The routes of tasks, templates and orchestrations.

mod definitions;
mod tasks;

use media_library::api::Endpoints;

use crate::service::Tasks;

impl Tasks {
    /// Its REST API.
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        tasks::endpoints().merge(definitions::endpoints()).with_state(self.clone())
    }
}

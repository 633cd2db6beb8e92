//! Procedures, which are orchestrations that requests call by name.

use media_library::api::{Error, Scope};
use media_tasks::Tasks;

/// The number of the orchestration with this name, or else with this number.
pub(crate) async fn orchestration_named(
    tasks: &Tasks,
    scope: &Scope,
    name: &str,
) -> Result<Option<u32>, Error> {
    let all = tasks.orchestrations(scope).await?;
    // A library's own come last, and go before a preset of the same name.
    let named = all.iter().rfind(|known| known.name == name);
    let found = named.or_else(|| all.iter().find(|known| name.parse() == Ok(known.number)));
    Ok(found.map(|found| found.number))
}

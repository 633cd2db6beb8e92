//! The routes of the assembled router in the log, at level trace.
//!
//! axum lists routes only in a router's `Debug` form. Its table of endpoints comes first and that
//! of paths second, both keyed by `RouteId`.

use std::collections::BTreeMap;

use axum::Router;

const METHODS: [&str; 7] = ["get", "head", "post", "put", "patch", "delete", "options"];

/// Logs a line for each path, with its methods; without any if it takes them all.
pub(crate) fn write(router: &Router) {
    if !tracing::enabled!(tracing::Level::TRACE) {
        return;
    }
    let description = format!("{router:?}");
    let Some((tables, _)) = description.split_once("fallback_router") else { return };
    let Some((endpoints, paths)) = tables.split_once("paths: ") else { return };

    let endpoints: BTreeMap<&str, &str> = entries(endpoints).collect();
    for (id, quoted) in entries(paths) {
        let path = quoted.split('"').nth(1).unwrap_or(quoted);
        let serves = |method: &&str| {
            let field = endpoints.get(id).and_then(|text| text.split_once(&format!(" {method}: ")));
            field.is_some_and(|(_, handler)| !handler.starts_with("None"))
        };
        let methods: Vec<&str> = METHODS.into_iter().filter(serves).collect();
        tracing::trace!(path, methods = methods.join(" "), "route");
    }
    tracing::trace!("all routes listed");
}

/// The ids of a table, each with the text up to the next.
fn entries(table: &str) -> impl Iterator<Item = (&str, &str)> {
    table.split("RouteId(").filter_map(|entry| entry.split_once("): "))
}

//! In a request that updates something, an absent field is unchanged.
//!
//! The requests come from the node's OpenAPI document: each `PUT` and `PATCH`. `cases` says how to
//! try those with several settings, and `single` lists the others.

mod cases;
mod single;

use std::collections::BTreeSet;

use serde_json::{Value, json};

use self::cases::Case;
use crate::harness::simulate;

/// What changes with every update, or by itself while an egress starts.
const BOOKKEEPING: [&str; 5] = ["version", "updatedAt", "registeredAt", "node", "state"];

#[test]
fn every_update_with_one_field_changes_nothing_else() {
    simulate(async |world| {
        let node = world.node(cases::config()).await;
        let api = node.anonymous().get("/v1/openapi.json").ok().await;
        let cases = cases::all(&node).await;

        let mut faults = unknown_operations(&api, &cases);
        for case in &cases {
            let schema = body_schema(&api, case.operation);
            faults.extend(unknown_fields(&api, schema, &case.second, case));
            for (path, body) in one_field_bodies(&case.second) {
                faults.extend(try_field(case, &path, body).await);
            }
        }
        assert!(faults.is_empty(), "{}", faults.join("\n"));
    });
}

/// The updating operations that are in only one of the document and this test.
fn unknown_operations(api: &Value, cases: &[Case]) -> Vec<String> {
    let mut described = BTreeSet::new();
    for (path, methods) in api["paths"].as_object().unwrap() {
        let updating = ["put", "patch"].into_iter();
        let updating = updating.filter(|method| methods.get(method).is_some());
        described.extend(updating.map(|method| format!("{} {path}", method.to_uppercase())));
    }

    let known = cases.iter().map(|case| case.operation).chain(single::OPERATIONS.iter().copied());
    let known: BTreeSet<String> = known.map(str::to_owned).collect();
    let odd = described.symmetric_difference(&known);
    odd.map(|operation| format!("{operation}: the API and this test differ; add a case")).collect()
}

fn body_schema<'a>(api: &'a Value, operation: &str) -> &'a Value {
    let (method, path) = operation.split_once(' ').unwrap();
    &api["paths"][path][method.to_lowercase()]["requestBody"]["content"]["application/json"]["schema"]
}

/// The fields of a schema, and of the objects in it, about which a case says nothing.
fn unknown_fields(api: &Value, schema: &Value, tried: &Value, case: &Case) -> Vec<String> {
    let reference = schema["$ref"].as_str().and_then(|path| api.pointer(path.strip_prefix('#')?));
    let properties = reference.unwrap_or(schema)["properties"].as_object();

    let mut faults = Vec::new();
    for (name, of) in properties.into_iter().flatten() {
        let is_in_path = case.operation.contains(&format!("{{{name}}}"));
        match tried.get(name) {
            Some(inner) => faults.extend(unknown_fields(api, of, inner, case)),
            None if is_in_path || case.untried.contains(&name.as_str()) => {}
            None => faults.push(format!("{}: the field {name} is not tried", case.operation)),
        }
    }
    faults
}

/// For each field that is no object: its path, and a body that has only this field.
fn one_field_bodies(body: &Value) -> Vec<(Vec<String>, Value)> {
    let Some(fields) = body.as_object() else { return vec![(Vec::new(), body.clone())] };

    let mut bodies = Vec::new();
    for (name, value) in fields {
        for (mut path, inner) in one_field_bodies(value) {
            path.insert(0, name.clone());
            bodies.push((path, json!({ name: inner })));
        }
    }
    bodies
}

/// Sets everything to the case's first values, and then sends one field. Returns what is wrong.
async fn try_field(case: &Case, path: &[String], body: Value) -> Option<String> {
    let name = format!("{} with {body}", case.operation);
    let (method, _) = case.operation.split_once(' ').unwrap();
    let mut states = Vec::new();
    for body in [case.first.clone(), body] {
        let response = case.caller.request(method, &case.url, body.clone()).await;
        if response.status >= 300 {
            return Some(format!("{name}: {body} is refused: {}", response.text()));
        }
        states.push(case.caller.get(&case.shown_at).ok().await);
    }

    let field = path.last().unwrap().as_str();
    let aliases = case.shown_as.iter().filter(|(own, _)| *own == field).map(|(_, shown)| *shown);
    let own: Vec<&str> = aliases.chain([field]).collect();
    let is_within = |names: &[&str], place: &str| place.split('/').any(|key| names.contains(&key));

    let mut changed = differences(&states[0], &states[1], "");
    changed.retain(|place| is_within(&own, place) || !is_within(&BOOKKEEPING, place));
    let is_right = !changed.is_empty() && changed.iter().all(|place| is_within(&own, place));
    (!is_right).then(|| format!("{name} changed {changed:?}"))
}

/// The JSON pointers at which two values differ.
fn differences(before: &Value, after: &Value, place: &str) -> Vec<String> {
    match (before, after) {
        _ if before == after => Vec::new(),
        (Value::Object(one), Value::Object(other)) => {
            let keys: BTreeSet<&String> = one.keys().chain(other.keys()).collect();
            let within =
                |key: &String| differences(&before[key], &after[key], &format!("{place}/{key}"));
            keys.into_iter().flat_map(within).collect()
        }
        (Value::Array(one), Value::Array(other)) if one.len() == other.len() => {
            let pairs = one.iter().zip(other);
            pairs.flat_map(|(one, other)| differences(one, other, place)).collect()
        }
        _ => vec![place.to_owned()],
    }
}

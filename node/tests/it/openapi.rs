//! The topics and examples in the OpenAPI document of a node, which has the routes of all services.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::harness::simulate;

const CONTENTS: &str = include_str!("../../../docs/SUMMARY.md");
const EXAMPLES: &str = include_str!("../../gateway/src/rest/openapi/examples.json");

fn operations(document: &Value) -> Vec<&Value> {
    let paths = document["paths"].as_object().unwrap().values();
    paths.flat_map(|methods| methods.as_object().unwrap().values()).collect()
}

/// The lines of the manual's contents below the heading of a part.
fn contents_of(part: &str) -> &'static str {
    let heading = format!("\n## {part}\n");
    let Some((_, rest)) = CONTENTS.split_once(&heading) else {
        panic!("the manual has no part {part}");
    };
    rest.split("\n## ").next().unwrap()
}

#[test]
fn every_operation_has_a_topic_whose_page_is_in_that_part_of_the_manual() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let document = node.anonymous().get("/v1/openapi.json").ok().await;

        let mut listed = BTreeSet::new();
        for part in document["x-parts"].as_array().unwrap() {
            let contents = contents_of(part["name"].as_str().unwrap());
            for topic in part["topics"].as_array().unwrap() {
                let page = topic["page"].as_str().unwrap().replace(".html", ".md");
                assert!(contents.contains(&format!("({page})")), "{} lacks {page}", part["name"]);
                assert!(listed.insert(topic["name"].as_str().unwrap()), "{topic} stands twice");
            }
        }

        let mut used = BTreeSet::new();
        for operation in operations(&document) {
            let Some(topic) = operation["x-topic"].as_str() else {
                let id = &operation["operationId"];
                panic!(
                    "{id} has no topic: add its path to node/gateway/src/rest/openapi/topics.rs"
                );
            };
            used.insert(topic);
        }
        assert_eq!(used, listed, "a topic has no operation");
    });
}

#[test]
fn every_example_stands_at_its_operation_with_its_bodies() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let document = node.anonymous().get("/v1/openapi.json").ok().await;
        let described = operations(&document);

        let examples: Vec<Value> = serde_json::from_str(EXAMPLES).unwrap();
        for example in &examples {
            let id = &example["operation"];
            let found = described.iter().find(|operation| operation["operationId"] == *id);
            let Some(operation) = found else { panic!("no operation has the id {id}") };
            for name in ["token", "path", "file", "status"] {
                assert_eq!(operation["x-example"][name], example[name], "{name} of {id}");
            }

            let responses = &operation["responses"];
            let exact = responses.get(example["status"].to_string());
            let response = exact.unwrap_or_else(|| &responses["2XX"]);
            for (name, body) in [("body", &operation["requestBody"]), ("response", response)] {
                let shown = &body["content"]["application/json"]["example"];
                assert_eq!(*shown, example[name], "{name} of {id}");
            }
        }
    });
}

//! Code generation without protoc: types and codecs of messages, and their JSON schemas.
//!
//! The build scripts of `proto-schema` and `proto-chat` share this file. Each generates a part of
//! one protobuf package.

use std::{env, error::Error, fs, path::Path};

use prost::Message as _;
use serde_json::{Map, Value, json};

/// The folder of the `.proto` files, as they import each other.
pub(crate) const SOURCES: &str = "stoa/im/v1";
const PACKAGE: &str = ".stoa.im.v1";

/// The files that `proto-schema` generates; `proto-chat` generates all others. These may import
/// only each other.
pub(crate) const OUTSIDE_CHAT: &[&str] = &[
    "agents",
    "audience",
    "board",
    "bypass",
    "call_history",
    "cohosting",
    "config",
    "doors",
    "forwarding",
    "ingress",
    "lessons",
    "notes",
    "operators",
    "streams",
];

/// The path by which a file is imported.
pub(crate) fn path_of(name: &str) -> String {
    format!("{SOURCES}/{name}.proto")
}

/// Writes the JSON schemas of `files`, which lie below `root`, and the code of those that are not
/// in `skipped`.
pub(crate) fn run(root: &str, files: &[String], skipped: &[String]) -> Result<(), Box<dyn Error>> {
    let out = env::var("OUT_DIR")?;
    let mut descriptors = protox::compile(files, [root])?;
    fs::write(Path::new(&out).join("schemas.json"), serde_json::to_vec(&schemas(&descriptors))?)?;

    descriptors.file.retain(|file| skipped.iter().all(|path| path != file.name()));
    let messages = descriptors.file.iter().flat_map(|file| &file.message_type);
    let names: Vec<&str> = messages.map(prost_types::DescriptorProto::name).collect();
    fs::write(
        Path::new(&out).join("json.rs"),
        format!("impl_json!(SHAPES: {});", names.join(", ")),
    )?;

    let encoded = descriptors.encode_to_vec();
    prost_build::Config::new().bytes([PACKAGE]).btree_map([PACKAGE]).compile_fds(descriptors)?;
    pbjson_build::Builder::new()
        .register_descriptors(&encoded)?
        .btree_map([PACKAGE])
        // `proto-chat` has its JSON in `src/custom.rs`.
        .exclude([".stoa.im.v1.Custom"])
        .build(&[PACKAGE])?;
    Ok(())
}

/// Proto3 JSON (protobuf.dev, "ProtoJSON Format") of every message and enumeration, by name.
fn schemas(files: &prost_types::FileDescriptorSet) -> Value {
    let mut all = Map::new();
    for file in &files.file {
        for one in &file.enum_type {
            let names: Vec<&str> = one.value.iter().map(|value| value.name()).collect();
            all.insert(one.name().to_owned(), json!({ "type": "string", "enum": names }));
        }
        for message in &file.message_type {
            let mut properties = Map::new();
            for field in &message.field {
                properties.insert(field.json_name().to_owned(), schema(field, message));
            }
            let schema = json!({ "type": "object", "properties": properties });
            all.insert(message.name().to_owned(), schema);
        }
    }
    Value::Object(all)
}

fn schema(
    field: &prost_types::FieldDescriptorProto,
    message: &prost_types::DescriptorProto,
) -> Value {
    use prost_types::field_descriptor_proto::{Label, Type};
    let name = field.type_name().rsplit('.').next().unwrap_or_default();
    if let Some(entry) = message.nested_type.iter().find(|entry| entry.name() == name) {
        let value = entry.field.iter().find(|field| field.name() == "value");
        let value = value.map_or(Value::Null, |value| schema(value, entry));
        return json!({ "type": "object", "additionalProperties": value });
    }
    let one = match field.r#type() {
        Type::Message | Type::Enum => json!({ "$ref": format!("#/components/schemas/{name}") }),
        Type::Bool => json!({ "type": "boolean" }),
        Type::Float | Type::Double => json!({ "type": "number" }),
        Type::Bytes => json!({ "type": "string", "contentEncoding": "base64" }),
        Type::Uint64 => json!({ "type": "string", "pattern": "^[0-9]{1,20}$" }),
        Type::Int64 | Type::Sint64 => json!({ "type": "string", "pattern": "^-?[0-9]{1,19}$" }),
        Type::Uint32 => json!({ "type": "integer", "minimum": 0, "maximum": u32::MAX }),
        Type::Int32 | Type::Sint32 => {
            json!({ "type": "integer", "minimum": i32::MIN, "maximum": i32::MAX })
        }
        _ => json!({ "type": "string" }),
    };
    if field.label() == Label::Repeated { json!({ "type": "array", "items": one }) } else { one }
}

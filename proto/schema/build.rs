//! Code generation without protoc: types and codecs of the chat schema, JSON schemas for OpenAPI.

use std::{
    env,
    error::Error,
    fs, io,
    path::{Path, PathBuf},
};

use prost::Message as _;
use serde_json::{Map, Value, json};

/// Every `.proto` file here is compiled.
const SOURCES: &str = "stoa/im/v1";
const FOLDER: &str = ".";
const PACKAGE: &str = ".stoa.im.v1";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed=stoa");
    let files = files()?;
    let descriptors = protox::compile(&files, [FOLDER])?;
    let encoded = descriptors.encode_to_vec();
    let schemas = schemas(&descriptors);
    prost_build::Config::new().bytes([PACKAGE]).btree_map([PACKAGE]).compile_fds(descriptors)?;
    pbjson_build::Builder::new()
        .register_descriptors(&encoded)?
        .btree_map([PACKAGE])
        // `src/custom.rs` has its JSON.
        .exclude([".stoa.im.v1.Custom"])
        .build(&[PACKAGE])?;
    let out = env::var("OUT_DIR")?;
    fs::write(Path::new(&out).join("schemas.json"), serde_json::to_vec(&schemas)?)?;
    fs::write(Path::new(&out).join("json.rs"), json_of(&schemas))?;
    fs::write(Path::new(&out).join("sources.rs"), sources(&files)?)?;
    Ok(())
}

/// Sorted, so that builds are reproducible.
fn files() -> io::Result<Vec<PathBuf>> {
    let paths = fs::read_dir(SOURCES)?.map(|entry| Ok(entry?.path()));
    let mut paths = paths.collect::<io::Result<Vec<_>>>()?;
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "proto"));
    paths.sort();
    Ok(paths)
}

/// The path and the text of each file, as a Rust expression.
fn sources(files: &[PathBuf]) -> io::Result<String> {
    let texts = files.iter().map(|path| Ok((path, fs::read_to_string(path)?)));
    let texts = texts.collect::<io::Result<Vec<_>>>()?;
    Ok(format!("&{texts:?}"))
}

/// Has the JSON of every message compiled in this crate: what is generic would else be compiled
/// again wherever it is used.
fn json_of(schemas: &Value) -> String {
    let messages = schemas.as_object().into_iter().flatten();
    let messages = messages.filter(|(_, schema)| schema["type"] == "object");
    let names: Vec<&str> = messages.map(|(name, _)| name.as_str()).collect();
    format!("json!({});\n", names.join(", "))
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

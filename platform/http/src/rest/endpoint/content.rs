//! Bodies as the OpenAPI document describes them.

use schemars::{
    JsonSchema, Schema, SchemaGenerator,
    generate::SchemaSettings,
    transform::{RecursiveTransform, ReplaceBoolSchemas},
};
use serde_json::{Map, Value, json};

/// The body of a request or a response.
#[derive(Clone, Copy, Debug)]
pub enum Content {
    /// There is none, or the summary describes it.
    None,
    /// JSON of the protobuf message with this name.
    Message(&'static str),
    /// JSON of a serde type; see [`Self::json`].
    Json(fn(&mut SchemaGenerator) -> Schema),
    /// Bytes of this media type.
    Bytes(&'static str),
}

impl Content {
    /// JSON of the type `T`. The document has one namespace, so the names of `T` and of the types
    /// in it must differ from all others there.
    #[must_use]
    pub const fn json<T: JsonSchema>() -> Self {
        Self::Json(SchemaGenerator::subschema_for::<T>)
    }

    /// The `content` of an OpenAPI request body or response. The schemas that it refers to are
    /// added to `definitions`, except those of protobuf messages.
    pub fn describe(self, definitions: &mut Map<String, Value>) -> Option<Value> {
        let schema = match self {
            Self::None => return None,
            Self::Bytes(media_type) => {
                let schema = json!({ "type": "string", "format": "binary" });
                return Some(json!({ media_type: { "schema": schema } }));
            }
            Self::Message(name) => json!({ "$ref": format!("#/components/schemas/{name}") }),
            Self::Json(schema_of) => {
                let mut generator = schema_generator();
                let mut schema = schema_of(&mut generator);
                generator.transforms_mut().for_each(|transform| transform.transform(&mut schema));
                definitions.extend(generator.take_definitions(true));
                schema.to_value()
            }
        };
        Some(json!({ "application/json": { "schema": schema } }))
    }
}

/// Makes the schemas of serde types as the OpenAPI document has them.
#[must_use]
pub fn schema_generator() -> SchemaGenerator {
    let mut settings = SchemaSettings::draft2020_12();
    settings.definitions_path = "/components/schemas".into();

    // Generators of clients refuse `true` as the schema that allows everything.
    let mut as_objects = ReplaceBoolSchemas::default();
    as_objects.skip_additional_properties = true;
    let settings = settings.with_transform(as_objects);
    settings.with_transform(RecursiveTransform(constants_as_enum)).into_generator()
}

/// Each documented variant is a `const` in a `oneOf`, of which generated clients read only the
/// first. They become one `enum`, with their meanings in its description.
fn constants_as_enum(schema: &mut Schema) {
    let Some(Value::Array(variants)) = schema.get_mut("oneOf") else { return };
    let constants: Vec<Value> = variants
        .extract_if(.., |variant| variant.get("const").is_some_and(Value::is_string))
        .collect();
    if constants.is_empty() {
        return;
    }

    let text = |variant: &Value, key: &str| {
        variant.get(key).and_then(Value::as_str).unwrap_or_default().to_owned()
    };
    let names: Vec<String> = constants.iter().map(|variant| text(variant, "const")).collect();
    let meaning =
        |variant| format!("\n- `{}`: {}", text(variant, "const"), text(variant, "description"));
    let meanings: String = constants.iter().map(meaning).collect();
    if !variants.is_empty() {
        let merged =
            serde_json::json!({ "type": "string", "enum": names, "description": meanings });
        variants.insert(0, merged);
        return;
    }

    let description = text(schema.as_value(), "description") + "\n" + &meanings;
    schema.remove("oneOf");
    schema.insert("type".to_owned(), "string".into());
    schema.insert("enum".to_owned(), names.into());
    schema.insert("description".to_owned(), description.into());
}

//! Generates docs/reference/keys.md, and tests that it is up to date.
//!
//! Keys, defaults and what a reload applies come from the program; meanings and types come from the
//! source of its structs. A table that the two see differently fails the test, so the page has
//! every key and no other. This is a test because only the program knows its defaults, and it
//! should not carry a parser of Rust. `cargo xtask reference --keys` writes the page.

mod source;

use serde_json::{Map, Value, json};

use self::source::{Field, Kind, Struct, Structs};
use super::{Config, changes::pointer, environment};
use crate::reference::{assert_up_to_date, workspace, wrap};

const PAGE: &str = "docs/reference/keys.md";
/// What stands above this line of the page is written by hand.
const MARKER: &str = "<!-- `cargo xtask reference --keys` generates the rest from the doc comments of the configuration. -->\n";
const MIB: u64 = 1 << 20;
const GIB: u64 = 1 << 30;

/// A table of the configuration.
struct Table<'a> {
    /// Such as `chat.limits`; empty at the top level.
    path: String,
    struct_name: &'a str,
    defaults: Value,
    /// Whether its keys may be left out.
    has_defaults: bool,
}

/// The generated part of the page, while it is written.
struct Page<'a> {
    structs: &'a Structs,
    /// A configuration with HTTPS, without which no key of `[tls]` is reloaded.
    with_tls: Config,
    /// Links to the top-level sections.
    contents: Vec<String>,
    text: String,
}

impl<'a> Page<'a> {
    fn generate(structs: &'a Structs) -> String {
        let with_tls = serde_json::from_value(json!({ "tls": { "domains": ["example.org"] } }));
        let mut page = Self {
            structs,
            with_tls: with_tls.unwrap(),
            contents: Vec::new(),
            text: "## Top level\n\nThese keys stand before the first section of the file.\n\n"
                .to_owned(),
        };
        page.add_keys(&Table {
            path: String::new(),
            struct_name: "Config",
            defaults: serde_json::to_value(Config::default()).unwrap(),
            has_defaults: true,
        });

        let contents = format!("The sections are {}.", page.contents.join(", "));
        format!("\n{}\n{}", wrap(&contents, ""), page.text)
    }

    /// Adds the plain keys of a table, and then the tables in it.
    fn add_keys(&mut self, table: &Table<'_>) {
        let structs = self.structs;
        let keys = table.defaults.as_object().unwrap().keys().map(String::as_str).collect();
        let Some(fields) = structs.fields(table.struct_name, &keys) else {
            panic!("no struct {} has the keys of [{}]: {keys:?}", table.struct_name, table.path);
        };

        let mut inner_tables = Vec::new();
        for field in fields {
            let path = format!("{}.{}", table.path, field.name).trim_start_matches('.').to_owned();
            let default = &table.defaults[field.name.as_str()];
            assert!(field.doc.ends_with('.'), "{path} needs a doc comment of whole sentences");

            let inner = inner_table(structs, &path, &field.kind, default);
            let is_optional = table.has_defaults || field.has_default;
            match inner {
                Some(inner) => inner_tables.push((field, default, inner)),
                None => self.add_key(&path, field, is_optional.then_some(default)),
            }
        }

        for (field, default, inner) in inner_tables {
            self.add_heading(&inner.path, &field.doc, default);
            self.add_keys(&inner);
        }
    }

    fn add_heading(&mut self, path: &str, doc: &str, default: &Value) {
        let is_top_level = !path.trim_end_matches(".NAME").contains('.');
        if is_top_level {
            let anchor = path.replace(".NAME", "name");
            self.contents.push(format!("[`{path}`](#{anchor})"));
        }

        let variable = environment::variable(path);
        let (header, usage) = match default.as_array() {
            Some(_) => {
                let default = toml(default);
                let usage = format!("This list of tables is `{default}` by default.");
                (format!("[[{path}]]"), format!("{usage} Its variable is `{variable}`."))
            }
            // The entries of a list have no variables of their own.
            None if self.is_in_list(path) => (format!("[{path}]"), String::new()),
            None => (format!("[{path}]"), format!("The variables begin with `{variable}__`.")),
        };

        let level = if is_top_level { "##" } else { "###" };
        let introduction = wrap(&format!("{doc} {usage}"), "");
        self.text.push_str(&format!("\n{level} `{header}`\n\n{introduction}\n"));
    }

    fn is_in_list(&self, path: &str) -> bool {
        let config = serde_json::to_value(&self.with_tls).unwrap();
        config.pointer(&pointer(path)).is_none() && !path.contains(".NAME")
    }

    /// Without a `default`, the key is required.
    fn add_key(&mut self, path: &str, field: &Field, default: Option<&Value>) {
        let mut facts = vec![type_name(&field.kind, default)];
        facts.push(match default {
            None => "required".to_owned(),
            Some(Value::Null) => "unset by default".to_owned(),
            Some(value) => format!("default `{}`{}", toml(value), size(&field.name, value)),
        });
        if self.with_tls.can_reload(path, &self.with_tls) {
            facts.push("reloadable".to_owned());
        }

        let item = format!("- **`{path}`** ({}): {}", facts.join(", "), field.doc);
        self.text.push_str(&wrap(&item, "  "));
    }
}

/// The table that a field holds, or that of each entry if it is a list of tables.
fn inner_table<'a>(
    structs: &Structs,
    path: &str,
    kind: &'a Kind,
    default: &Value,
) -> Option<Table<'a>> {
    let (struct_name, defaults, has_defaults) = match kind {
        Kind::Named(name) if default.is_object() => (name, default.clone(), true),
        Kind::List(element) => {
            let Kind::Named(name) = &**element else { return None };
            let entry = structs.find(name)?;
            (name, entry_defaults(path, entry), entry.has_defaults)
        }
        Kind::Map(_) if path == "applications" => {
            return Some(Table {
                path: format!("{path}.NAME"),
                struct_name: "ApplicationConfig",
                defaults: serde_json::to_value(applications::ApplicationConfig::default()).unwrap(),
                has_defaults: true,
            });
        }
        Kind::Named(_) | Kind::Map(_) => return None,
    };
    Some(Table { path: path.to_owned(), struct_name, defaults, has_defaults })
}

/// What the program makes of the smallest entry of the list at `path`.
fn entry_defaults(path: &str, entry: &Struct) -> Value {
    let placeholder = |field: &Field| {
        let is_text = matches!(&field.kind, Kind::Named(name) if name == "String");
        (field.name.clone(), if is_text { json!("") } else { json!(0) })
    };
    let required = entry.fields.iter().filter(|field| !entry.has_defaults && !field.has_default);
    let smallest: Map<String, Value> = required.map(placeholder).collect();

    let given = path.rsplit('.').fold(json!([smallest]), |inner, key| json!({ key: inner }));
    let config: Config = serde_json::from_value(given).unwrap();
    let read = serde_json::to_value(config).unwrap();
    read.pointer(&pointer(path)).unwrap()[0].clone()
}

fn type_name(kind: &Kind, default: Option<&Value>) -> String {
    let name = match kind {
        Kind::List(element) => return format!("{} list", type_name(element, None)),
        Kind::Map(value) => return format!("table of {}s", type_name(value, None)),
        Kind::Named(name) => name.as_str(),
    };
    let described = match name {
        "bool" => "boolean",
        "u8" | "u16" | "NonZeroU16" | "u32" | "u64" | "usize" | "i32" | "i64" => "integer",
        "f64" => "number",
        "PathBuf" => "path",
        "IpAddr" => "IP address",
        "SocketAddr" => "`ip:port`",
        "Network" => "network",
        // What remains are enums and wrappers.
        _ if default.is_some_and(Value::is_number) => "integer",
        _ => "string",
    };
    described.to_owned()
}

/// A value as it is written in TOML.
fn toml(value: &Value) -> String {
    match value {
        Value::Array(items) => {
            let items: Vec<String> = items.iter().map(toml).collect();
            format!("[{}]", items.join(", "))
        }
        Value::Object(table) => {
            let pair = |(key, value): (&String, &Value)| format!("{key} = {}", toml(value));
            let mut pairs: Vec<String> = table.iter().map(pair).collect();
            // The order of a map depends on the features of serde_json.
            pairs.sort();
            format!("{{{}}}", pairs.join(", "))
        }
        plain => plain.to_string(),
    }
}

/// A large number of bytes in a readable unit, or nothing.
fn size(key: &str, value: &Value) -> String {
    match value.as_u64().filter(|bytes| key.contains("bytes") && *bytes > 0) {
        Some(bytes) if bytes.is_multiple_of(GIB) => format!(" = {} GiB", bytes / GIB),
        Some(bytes) if bytes.is_multiple_of(MIB) => format!(" = {} MiB", bytes / MIB),
        _ => String::new(),
    }
}

#[test]
fn the_reference_of_keys_is_up_to_date() {
    let keys = Page::generate(&Structs::read(&workspace()));
    assert_up_to_date(PAGE, MARKER, &keys);
}

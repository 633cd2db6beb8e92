//! Lays the file and the variables over the defaults.
//!
//! The defaults are the model: they say which keys exist, which are sections, and what type a value
//! has. Each source is taken apart into single keys under their current names, so a later source
//! wins key by key, whichever name or spelling it uses.

use std::collections::BTreeMap;

use anyhow::bail;
use applications::ApplicationConfig;
use serde_json::{Map, Value, json};

use super::{Config, environment::Variable, reader, unknown_keys, values};

/// Stands for the names that the operator chooses, such as those of API keys.
pub(super) const ANY_NAME: &str = "*";

/// A key's sections and its own name. A name may have a dot.
type KeyPath = Vec<String>;

/// The settings of all sources so far.
pub(super) struct Layers {
    defaults: Value,
    merged: Value,
    /// The names of the variables that have set keys, by key.
    variables: BTreeMap<String, String>,
}

/// The keys of one source.
type Layer = BTreeMap<KeyPath, Setting>;

struct Setting {
    /// The key as it was written.
    written: String,
    value: Value,
    variable: Option<String>,
}

impl Layers {
    pub(super) fn new() -> serde_json::Result<Self> {
        let merged = serde_json::to_value(Config::default())?;
        let mut defaults = merged.clone();
        let application = serde_json::to_value(ApplicationConfig::default())?;
        for (table, entry) in
            [("keys", json!("")), ("key_grants", json!([])), ("applications", application)]
        {
            set(&mut defaults, &[table.to_owned(), ANY_NAME.to_owned()], entry);
        }
        Ok(Self { defaults, merged, variables: BTreeMap::new() })
    }

    pub(super) fn add_file(&mut self, entries: Map<String, Value>) -> anyhow::Result<()> {
        let mut layer = Layer::new();
        self.take_apart(&[], Value::Object(entries), None, &mut layer)?;
        self.lay(layer);
        Ok(())
    }

    pub(super) fn add_variables(&mut self, variables: &[Variable]) -> anyhow::Result<()> {
        let mut layer = Layer::new();
        for variable in variables {
            let name = Some(variable.name.as_str());
            if let Some(value) = variable.value(self.default_of(&variable.path, name)?) {
                self.take_apart(&variable.path, value, name, &mut layer)?;
            }
        }
        self.lay(layer);
        Ok(())
    }

    pub(super) const fn merged(&self) -> &Value {
        &self.merged
    }

    /// # Errors
    /// A value is wrong. The error names its key, and quotes no secret.
    pub(super) fn config(&self) -> anyhow::Result<Config> {
        reader::read(&self.merged).map_err(|fault| {
            let key = fault.key();
            let variable = key.split('[').next().and_then(|key| self.variables.get(key));
            let source = variable.map(|name| format!(" (from the variable {name})"));
            anyhow::anyhow!("{key}{} {}", source.unwrap_or_default(), fault.complaint())
        })
    }

    fn default_of(&self, written: &[String], variable: Option<&str>) -> anyhow::Result<&Value> {
        let path = full_name(written);
        let mut default = &self.defaults;
        for (depth, name) in path.iter().enumerate() {
            let Some(within) = default.get(name).or_else(|| default.get(ANY_NAME)) else {
                let sections = path.get(..depth).unwrap_or_default();
                let unknown = unknown_keys::UnknownKey { sections, name, siblings: default };
                bail!(unknown.explain(&self.defaults, variable));
            };
            default = within;
        }
        Ok(default)
    }

    fn take_apart(
        &self,
        written: &[String],
        given: Value,
        variable: Option<&str>,
        layer: &mut Layer,
    ) -> anyhow::Result<()> {
        let default = self.default_of(written, variable)?;
        let given = match given {
            Value::Object(entries) if default.is_object() && !entries.is_empty() => {
                return entries.into_iter().try_for_each(|(name, value)| {
                    self.take_apart(&[written, &[name]].concat(), value, variable, layer)
                });
            }
            given => given,
        };

        let path = full_name(written);
        // The operator's own names say nothing about their values.
        let is_own_name = path.first().is_some_and(|table| table == "key_grants");
        let name = path.last().filter(|_| !is_own_name);
        let value = values::fit(name.map_or("", String::as_str), given, default);
        let written = written.join(".");
        if let Some(other) = layer.get(&path)
            && other.written != written
            && other.value != value
        {
            let mut names = [other.written.as_str(), &written];
            names.sort_by_key(|name| *name == path.join("."));
            bail!("{} are one key with two values", names.join(" and "));
        }
        layer.insert(path, Setting { written, value, variable: variable.map(str::to_owned) });
        Ok(())
    }

    fn lay(&mut self, layer: Layer) {
        for (path, Setting { value, variable, .. }) in layer {
            set(&mut self.merged, &path, value);
            self.variables.extend(variable.map(|name| (path.join("."), name)));
        }
    }
}

/// The full name of a key that has a short one too: `public_ip` is `rtc.node_ips`.
fn full_name(path: &[String]) -> KeyPath {
    match path {
        [name] if name == "public_ip" => vec!["rtc".to_owned(), "node_ips".to_owned()],
        _ => path.to_vec(),
    }
}

/// Sets a value, and makes the sections that lead to it. An empty section removes nothing.
fn set(tree: &mut Value, path: &[String], value: Value) {
    match (path.split_first(), tree) {
        (Some((name, rest)), Value::Object(entries)) => {
            set(entries.entry(name).or_insert_with(|| json!({})), rest, value);
        }
        // An earlier source has a plain value for this section, which the reader refuses.
        (Some(_), _) => {}
        (None, Value::Object(_)) if value == json!({}) => {}
        (None, place) => *place = value,
    }
}

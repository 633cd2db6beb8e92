//! Templates: the presets, and a library's own.

use media_library::api::{Error, Scope, invalid};
use media_model::{
    json::{self, is_same_name},
    task::{NewTemplate, Template, TemplateKind},
};
use proto::{
    error::{ErrorCode, NodeError},
    store::View,
};
use serde_json::Value;
use state_library::{tasks as rows, tasks::Definition};

use crate::{
    definitions::{ORCHESTRATION, kind_name},
    rules::{plan, presets},
    service::Tasks,
    store::{self, DEFINITION_BYTES_MAX},
};

const NAME_CHARS_MAX: usize = 64;
const DESCRIPTION_CHARS_MAX: usize = 256;
/// The kinds whose parameters may name the template of a watermark or a glossary.
const NAMING: [TemplateKind; 4] = [
    TemplateKind::Transcode,
    TemplateKind::Adaptive,
    TemplateKind::Snapshots,
    TemplateKind::Subtitles,
];

impl Tasks {
    /// Presets and the library's own, by number.
    ///
    /// # Errors
    /// The log cannot be read.
    pub async fn templates(
        &self,
        scope: &Scope,
        kind: TemplateKind,
    ) -> Result<Vec<Template>, Error> {
        let own = self.shown(scope, &kind_name(kind)).await?;
        Ok(presets::templates(kind).cloned().chain(own).collect())
    }

    /// One of them.
    ///
    /// # Errors
    /// There is none of this kind and number.
    pub async fn template(
        &self,
        scope: &Scope,
        kind: TemplateKind,
        number: u32,
    ) -> Result<Template, Error> {
        if let Some(preset) = presets::template(kind, number) {
            return Ok(preset.clone());
        }
        Ok(store::parse(&self.definition(scope, &kind_name(kind), number).await?.document.json)?)
    }

    /// Creates a template, or with a number replaces it.
    ///
    /// # Errors
    /// It is invalid, the number is unknown or a preset's, or the library has too many.
    pub async fn put_template(
        &self,
        scope: &Scope,
        kind: TemplateKind,
        number: Option<u32>,
        template: NewTemplate,
    ) -> Result<Template, Error> {
        loop {
            let row = match number {
                Some(number) => self.own_template(scope, kind, number).await?,
                None => self.blank_definition(scope, &kind_name(kind)).await?,
            };
            if let Some(stored) = self.store_template(scope, kind, row, template.clone()).await? {
                return Ok(stored);
            }
        }
    }

    /// Changes a template by a JSON merge patch; secrets that it does not name stay.
    ///
    /// # Errors
    /// The result is invalid, or the number is unknown or a preset's.
    pub async fn patch_template(
        &self,
        scope: &Scope,
        kind: TemplateKind,
        number: u32,
        patch: &Value,
    ) -> Result<Template, Error> {
        loop {
            let row = self.own_template(scope, kind, number).await?;
            let mut patched = self.patched(&row, patch)?;
            let given = serde_json::json!({
                "kind": null, "number": null, "preset": null, "createdAt": null, "updatedAt": null,
            });
            json::merge(&mut patched, &given);
            let template = json::read(&patched).map_err(invalid)?;
            if let Some(stored) = self.store_template(scope, kind, row, template).await? {
                return Ok(stored);
            }
        }
    }

    /// Deletes one. Tasks keep their copies.
    ///
    /// # Errors
    /// The number is unknown or a preset's, or an orchestration or another template names it.
    pub async fn delete_template(
        &self,
        scope: &Scope,
        kind: TemplateKind,
        number: u32,
    ) -> Result<(), Error> {
        let (row, library) = (self.own_template(scope, kind, number).await?, scope.library.clone());
        let look = move |view: &dyn View| {
            let kinds = NAMING.map(kind_name).into_iter().chain([ORCHESTRATION.to_owned()]);
            let mut all = kinds.flat_map(|kind| rows::definitions(view, &library, &kind));
            all.find(|it| {
                store::parse(&it.document.json).is_ok_and(|it| names_template(&it, number))
            })
        };
        if let Some(user) = self.context.log.read(look).await? {
            let message = format!("{} {} uses the template", user.kind, user.number);
            return Err(NodeError::new(ErrorCode::StillInUse, message).into());
        }
        self.undefine(row).await
    }

    async fn own_template(
        &self,
        scope: &Scope,
        kind: TemplateKind,
        number: u32,
    ) -> Result<Definition, NodeError> {
        if presets::template(kind, number).is_some() {
            return Err(ErrorCode::PresetReadOnly.into());
        }
        self.definition(scope, &kind_name(kind), number).await
    }

    /// `None`: another change came first.
    async fn store_template(
        &self,
        scope: &Scope,
        kind: TemplateKind,
        row: Definition,
        template: NewTemplate,
    ) -> Result<Option<Template>, Error> {
        let NewTemplate { name, description, parameters } = template;
        plan::check_length("name", &name, NAME_CHARS_MAX).map_err(invalid)?;
        plan::check_length("description", &description, DESCRIPTION_CHARS_MAX).map_err(invalid)?;
        let checked =
            self.with_catalog(scope, move |it| plan::template(it, kind, parameters)).await?;
        let parameters = checked.map_err(|refusal| refusal.within("parameters"))?;
        let (number, updated_at) = (row.number, self.context.now());
        let old = serde_json::from_str::<Template>(&row.document.json).ok();
        let created_at = old.map_or(updated_at, |old| old.created_at);
        let template = Template {
            kind,
            number,
            name,
            description,
            preset: false,
            parameters,
            created_at,
            updated_at,
        };
        let document = self.seal(&template, DEFINITION_BYTES_MAX)?;
        self.define(Definition { document, ..row }).await
    }
}

/// Whether a field `template` anywhere in a value has this number. No two definitions share one.
fn names_template(value: &Value, number: u32) -> bool {
    match value {
        Value::Array(items) => items.iter().any(|item| names_template(item, number)),
        Value::Object(fields) => fields.iter().any(|(name, value)| {
            (is_same_name(name, "template") && json::read(value) == Ok(number))
                || names_template(value, number)
        }),
        _ => false,
    }
}

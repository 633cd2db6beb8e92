//! What templates and orchestrations share: their rows, and their use in planning.

use media_library::api::{Error, Scope, invalid};
use media_model::task::{Orchestration, Template, TemplateKind};
use platform_auth::secret::Secrets;
use proto::{
    error::{ErrorCode, NodeError},
    store::View,
};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use state_library::{
    tasks as rows,
    tasks::{Definition, Document, TaskCommand},
};

use crate::{
    rules::{
        plan::{Catalog, Refusal},
        presets::OWN_NUMBER_MIN,
    },
    service::Tasks,
    store,
};

/// The kind of the rows of orchestrations. Those of templates are the names of theirs.
pub(crate) const ORCHESTRATION: &str = "orchestration";

/// The definitions of one library.
struct LibraryCatalog<'a> {
    view: &'a dyn View,
    library: &'a str,
    keys: &'a Secrets,
}

impl LibraryCatalog<'_> {
    fn open<T: DeserializeOwned>(&self, kind: &str, number: u32) -> Option<T> {
        let row = rows::definition(self.view, self.library, kind, number)?;
        let opened = store::open(&row.document, self.keys);
        // No finding: the request that names it fails.
        opened.inspect_err(|error| tracing::warn!(kind, number, %error, "it cannot be used")).ok()
    }
}

impl Catalog for LibraryCatalog<'_> {
    fn template(&self, kind: TemplateKind, number: u32) -> Option<Map<String, Value>> {
        self.open(&kind_name(kind), number).map(|template: Template| template.parameters)
    }

    fn orchestration(&self, number: u32) -> Option<Orchestration> {
        self.open(ORCHESTRATION, number)
    }
}

impl From<Refusal> for Error {
    fn from(Refusal { code, error }: Refusal) -> Self {
        match code {
            Some(code) => NodeError::new(code, error).into(),
            None => invalid(error),
        }
    }
}

/// The name of a kind in the API.
pub(crate) fn kind_name(kind: TemplateKind) -> String {
    let name = serde_json::to_value(kind).unwrap_or_default();
    name.as_str().unwrap_or_default().to_owned()
}

impl Tasks {
    /// Plans with a library's definitions, as this node knows them.
    pub(crate) async fn with_catalog<T: Send + 'static>(
        &self,
        scope: &Scope,
        plan: impl FnOnce(&dyn Catalog) -> T + Send + 'static,
    ) -> Result<T, NodeError> {
        let (library, keys) = (scope.library.clone(), self.context.access.get().secrets.clone());
        let look =
            move |view: &dyn View| plan(&LibraryCatalog { view, library: &library, keys: &keys });
        self.context.log.read(look).await
    }

    /// A library's definitions of a kind, without their secrets.
    pub(crate) async fn shown<T: DeserializeOwned>(
        &self,
        scope: &Scope,
        kind: &str,
    ) -> Result<Vec<T>, NodeError> {
        let (library, kind) = (scope.library.clone(), kind.to_owned());
        let found = self.read(move |view| rows::definitions(view, &library, &kind)).await?;
        found.iter().map(|row| store::parse(&row.document.json)).collect()
    }

    /// A stored definition.
    pub(crate) async fn definition(
        &self,
        scope: &Scope,
        kind: &str,
        number: u32,
    ) -> Result<Definition, NodeError> {
        let code = if kind == ORCHESTRATION {
            ErrorCode::OrchestrationNotFound
        } else {
            ErrorCode::TemplateNotFound
        };
        let (library, kind) = (scope.library.clone(), kind.to_owned());
        let found = self.read(move |view| rows::definition(view, &library, &kind, number)).await?;
        found.ok_or_else(|| code.into())
    }

    /// The row before a definition's first version, with the next free number.
    pub(crate) async fn blank_definition(
        &self,
        scope: &Scope,
        kind: &str,
    ) -> Result<Definition, NodeError> {
        let last = self.read(rows::last_number).await?;
        Ok(Definition {
            library: scope.library.clone(),
            kind: kind.to_owned(),
            number: last.saturating_add(1).max(OWN_NUMBER_MIN),
            version: 0,
            key: scope.key.clone(),
            unique_name: String::new(),
            document: Document::default(),
            watched: None,
        })
    }

    /// A definition's JSON after a merge patch, with the secrets that the patch leaves.
    pub(crate) fn patched(&self, row: &Definition, patch: &Value) -> Result<Value, NodeError> {
        let opened = store::open(&row.document, &self.context.access.get().secrets);
        // Secrets that cannot be opened any more are replaced by giving them again.
        let mut value = opened.or_else(|_| store::parse(&row.document.json))?;
        crate::rules::secrets::patch(&mut value, patch);
        Ok(value)
    }

    /// Stores the version after `row`'s, and returns it as it is shown. `None`: another change came
    /// first.
    pub(crate) async fn define<T: DeserializeOwned>(
        &self,
        row: Definition,
    ) -> Result<Option<T>, Error> {
        let json = row.document.json.clone();
        let command = TaskCommand::Define(Box::new(Definition { version: row.version + 1, ..row }));
        let is_stored = self.context.submit::<rows::Tasks>(&command).await?;
        Ok(is_stored.then(|| store::parse(&json)).transpose()?)
    }

    pub(crate) async fn undefine(&self, row: Definition) -> Result<(), Error> {
        let Definition { library, kind, number, .. } = row;
        let command = TaskCommand::Undefine { library, kind, number };
        self.context.submit::<rows::Tasks>(&command).await.map(drop)
    }
}

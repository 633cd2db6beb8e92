//! The tree that assets are sorted into.

use std::collections::BTreeMap;

use proto::error::ErrorCode;
use schemars::JsonSchema;
use serde::Serialize;
use state_library::{
    library as rows,
    library::{DEPTH_MAX, LibraryCommand},
};

use crate::{
    Library,
    api::{Error, Scope, invalid},
    details::{self, comparable},
};

/// A category of assets.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct AssetCategory {
    /// Begins with `CA_`, unless the caller chose it.
    pub id: String,
    /// Unique among its siblings.
    pub name: String,
    /// The id of its parent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parent: Option<String>,
    /// The names from the top down to it.
    pub path: Vec<String>,
    /// The assets in it, without those of its children.
    pub assets: u64,
    /// Its entity tag.
    pub version: u64,
}

impl Library {
    /// The caller's categories: each before its children, by name.
    ///
    /// # Errors
    /// The log cannot be read.
    pub async fn categories(&self, scope: &Scope) -> Result<Vec<AssetCategory>, Error> {
        let name = scope.library.clone();
        let all = self.read(move |view| rows::categories(view, &name)).await?;
        let by_id: BTreeMap<_, _> = all.iter().map(|row| (&row.id, row)).collect();
        let show = |row: &rows::Category| {
            let upwards =
                std::iter::successors(Some(row), |row| by_id.get(row.parent.as_ref()?).copied());
            let mut path: Vec<_> = upwards.take(DEPTH_MAX).map(|row| row.name.clone()).collect();
            path.reverse();
            let rows::Category { id, name, parent, assets, version } = row.clone();
            AssetCategory { id, name, parent, path, assets, version }
        };
        let mut categories: Vec<_> = all.iter().map(show).collect();
        categories.sort_by_cached_key(|category| {
            category.path.iter().map(|name| (comparable(name), name.clone())).collect::<Vec<_>>()
        });
        Ok(categories)
    }

    pub(crate) async fn category(&self, scope: &Scope, id: &str) -> Result<AssetCategory, Error> {
        let found = self.categories(scope).await?.into_iter().find(|category| category.id == id);
        Ok(found.ok_or(ErrorCode::CategoryNotFound)?)
    }

    /// Creates a category, or with the `version` that it has renames or moves it.
    ///
    /// # Errors
    /// The name is invalid or taken, the parent does not exist, or the version is another.
    pub async fn put_category(
        &self,
        scope: &Scope,
        id: &str,
        name: &str,
        parent: Option<String>,
        version: Option<u64>,
    ) -> Result<AssetCategory, Error> {
        let name = details::name(name).map_err(invalid)?;
        if name.is_empty() {
            return Err(Error::field("name", "a category needs one"));
        }
        let library = scope.library.clone();
        let command = LibraryCommand::PutCategory { library, id: id.into(), name, parent, version };
        self.context.submit::<rows::Library>(&command).await?;
        self.category(scope, id).await
    }

    /// Deletes a category.
    ///
    /// # Errors
    /// It does not exist, has assets or children, or has another `version`.
    pub async fn delete_category(
        &self,
        scope: &Scope,
        id: &str,
        version: Option<u64>,
    ) -> Result<(), Error> {
        let (library, id) = (scope.library.clone(), id.into());
        self.context
            .submit::<rows::Library>(&LibraryCommand::DeleteCategory { library, id, version })
            .await
    }
}

//! Rows in the API's types.

use media_api::Scope;
use media_model::{
    asset::{Asset, AssetFile, FileRole},
    encryption::Encryption,
};
use platform_auth::secret::Secrets;
use proto::error::{ErrorCode, NodeError};
use state_machine::library as rows;

/// The purpose for which an asset's encryption is sealed.
pub(crate) const ENCRYPTION_SEAL: &str = "asset encryption";

/// An asset with everything that belongs to it.
#[derive(Clone, Debug)]
pub struct AssetRecord {
    /// As callers see it.
    pub asset: Asset,
    /// Who created it.
    pub scope: Scope,
    /// Oldest first.
    pub files: Vec<StoredFile>,
    /// How its playback is encrypted, with the secrets.
    pub encryption: Option<Encryption>,
}

/// A file, and where its bytes are.
#[derive(Clone, Debug)]
pub struct StoredFile {
    /// Its asset's id.
    pub asset: String,
    /// As callers see it.
    pub file: AssetFile,
    /// Its blob's id.
    pub blob: String,
}

impl AssetRecord {
    /// Its files of a role, oldest first.
    pub fn files_of(&self, role: FileRole) -> impl Iterator<Item = &StoredFile> {
        self.files.iter().filter(move |stored| stored.file.role == role)
    }

    /// Its originals in the order in which they play. A piece of a recording may be stored after
    /// those that follow it.
    pub fn originals(&self) -> impl Iterator<Item = &StoredFile> {
        let mut pieces: Vec<_> = self.files_of(FileRole::Original).collect();
        pieces.sort_by_key(|piece| piece.file.at.unwrap_or_default().duration());
        pieces.into_iter()
    }

    /// An asset whose encryption cannot be opened is an error, so that it never plays in the clear.
    pub(crate) fn read(
        row: rows::Asset,
        files: Vec<rows::File>,
        secrets: &Secrets,
    ) -> Result<Self, NodeError> {
        let open = |sealed: &Vec<u8>| {
            let message = "the asset's encryption was sealed with another library.secret";
            let json = secrets.open(ENCRYPTION_SEAL, sealed);
            let json = json.ok_or_else(|| NodeError::new(ErrorCode::Internal, message))?;
            serde_json::from_slice(&json).map_err(unreadable)
        };
        let encryption = row.encryption.as_ref().map(open).transpose()?;
        Ok(Self { encryption, ..Self::without_encryption(row, files)? })
    }

    /// For editing and deleting, which must work whatever the secret is.
    pub(crate) fn without_encryption(
        row: rows::Asset,
        files: Vec<rows::File>,
    ) -> Result<Self, NodeError> {
        Ok(Self {
            asset: asset(&row)?,
            scope: Scope { library: row.about.library, key: row.about.key },
            files: files.into_iter().map(StoredFile::read).collect::<Result<_, _>>()?,
            encryption: None,
        })
    }
}

impl StoredFile {
    pub(crate) fn read(row: rows::File) -> Result<Self, NodeError> {
        let mut file: AssetFile = serde_json::from_str(&row.about.json).map_err(unreadable)?;
        file.created_at = row.created_at.into();
        if let Some(probe) = row.probe {
            file.info = Some(serde_json::from_str(&probe.info).map_err(unreadable)?);
            file.playable = probe.is_playable;
        }
        Ok(Self { asset: row.asset, file, blob: row.about.blob })
    }
}

pub(crate) fn asset(row: &rows::Asset) -> Result<Asset, NodeError> {
    serde_json::from_value(row.to_json()).map_err(unreadable)
}

pub(crate) fn unreadable(error: serde_json::Error) -> NodeError {
    NodeError::new(ErrorCode::Internal, format_args!("a row of the library is unreadable: {error}"))
}

//! Assets whose bytes are lost. A ready asset fails with its first lost file, and is ready again
//! when all of them are found or removed.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    format,
    string::{String, ToString as _},
    vec,
    vec::Vec,
};

use proto::store::View;
use serde_json::{Value, json};
use state_machine::{Transaction, losses};

use super::{Asset, AssetAction, Change, File, Stage, draft::Drafts, rows};

/// The `kind` of the fault.
const FAULT_KIND: &str = "Lost";

/// A search for the assets that have some blobs as files. No index leads from a blob to its assets,
/// so it reads all files, some at a time.
#[derive(Debug)]
pub struct OwnerSearch {
    /// By blob.
    owners: BTreeMap<String, BTreeSet<String>>,
    /// The last file that was read.
    after: Option<File>,
}

impl OwnerSearch {
    /// A search for the owners of these blobs.
    pub fn new(blobs: impl IntoIterator<Item = String>) -> Self {
        let owners = blobs.into_iter().map(|blob| (blob, BTreeSet::new())).collect();
        Self { owners, after: None }
    }

    /// Reads the next `limit` files, and says whether those were the last.
    pub fn advance(&mut self, rows: &dyn View, limit: usize) -> bool {
        let mut files = rows::all_files(rows, self.after.as_ref(), limit);
        for file in &files {
            if let Some(assets) = self.owners.get_mut(&file.spec.blob) {
                assets.insert(file.asset.clone());
            }
        }

        let is_over = files.len() < limit;
        self.after = files.pop();
        is_over
    }

    /// The assets found so far that have a blob.
    #[must_use]
    pub fn owners(&self, blob: &str) -> Vec<String> {
        self.owners.get(blob).into_iter().flatten().cloned().collect()
    }
}

/// Brings the stages of some assets in line with the list of losses.
pub(super) fn review_losses(tx: &mut Transaction<'_>, assets: &[String]) {
    for asset in assets {
        let touch = vec![Change { asset: asset.clone(), action: AssetAction::Touch }];
        // It fails only for an asset that has been deleted.
        let _deleted = Drafts::of(tx, touch).and_then(|drafts| drafts.write(tx));
    }
}

/// Sets the stage and the fault of an asset whose files are written.
pub(super) fn reflect(tx: &Transaction<'_>, asset: &mut Asset) {
    let has_failed_by_loss = asset.info.is_some() && asset.fault.as_deref().is_some_and(is_loss);
    let may_fail = asset.stage == Stage::Ready && !losses::losses(tx, 1).is_empty();
    if !may_fail && !has_failed_by_loss {
        return;
    }

    let files = rows::files(tx, &asset.id);
    let lost = files.iter().find(|file| losses::is_lost(tx, &file.spec.blob));
    asset.stage = if lost.is_some() { Stage::Failed } else { Stage::Ready };
    asset.fault = lost.map(|file| {
        let message = format!(
            "no node has the bytes of the file {}; restore them from a backup, or delete the file or the asset",
            file.spec.id
        );
        json!({ "kind": FAULT_KIND, "message": message }).to_string()
    });
}

fn is_loss(fault: &str) -> bool {
    let fault = serde_json::from_str::<Value>(fault);
    fault.is_ok_and(|fault| fault.get("kind").is_some_and(|kind| kind == FAULT_KIND))
}

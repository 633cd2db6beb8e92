//! The ids of deleted assets.
//!
//! A signed URL names its asset by the id, so **no other video may get that id**. Whoever derives
//! ids from a client's key passes over those that are *retired*.

use alloc::string::String;

use proto::{
    error::{ErrorCode, NodeError},
    level::Rule,
    store::View,
};
use state_machine::{Table, Transaction};

use super::{Library, NewAsset, rows};

/// Most ids that are kept. The oldest is then forgotten.
const RETIRED_MAX: u64 = super::ASSETS_MAX;

/// The number of its deletion, by id.
const RETIRED: Table<u64> = Table::of::<Library>(27);
/// The number and the id, by number.
const RETIRED_IN_ORDER: Table<(u64, String)> = Table::of::<Library>(28);

/// Whether an asset had this id, and none has it now.
#[must_use]
pub fn is_retired(view: &dyn View, id: &str) -> bool {
    RETIRED.get(view, id.as_bytes()).is_some() && rows::ASSETS.get(view, id.as_bytes()).is_none()
}

/// Refuses an upload or a fetch whose id was retired after its request had chosen it. A task or a
/// recorder may make its own asset again.
pub(super) fn check(tx: &Transaction<'_>, id: &str, new: &NewAsset) -> Result<(), NodeError> {
    let is_requested = matches!(new.source.as_str(), "upload" | "fetch");
    if is_requested && tx.level.has(Rule::RetiredAssetIds) && is_retired(tx, id) {
        let message = "the asset has just been deleted; repeat the request to create another";
        return Err(NodeError::new(ErrorCode::NameTaken, message));
    }
    Ok(())
}

/// Retires the id of an asset that is being deleted.
pub(super) fn retire(tx: &mut Transaction<'_>, id: &str) {
    if !tx.level.has(Rule::RetiredAssetIds) || RETIRED.get(tx, id.as_bytes()).is_some() {
        return;
    }

    let number = RETIRED_IN_ORDER.last(tx, &[], None).map_or(0, |(newest, _)| newest + 1);
    if let Some(oldest) = number.checked_sub(RETIRED_MAX).map(u64::to_be_bytes)
        && let Some((_, forgotten)) = RETIRED_IN_ORDER.get(tx, &oldest)
    {
        RETIRED.remove(tx, forgotten.as_bytes());
        RETIRED_IN_ORDER.remove(tx, &oldest);
    }
    RETIRED.put(tx, id.as_bytes(), &number);
    RETIRED_IN_ORDER.put(tx, &number.to_be_bytes(), &(number, id.into()));
}

#[cfg(test)]
mod tests {
    use alloc::{boxed::Box, vec};

    use super::{ErrorCode, Library, NewAsset, Rule, is_retired};
    use crate::library::{
        AssetAction, Change, Field, LibraryCommand,
        tests::{change, with_blobs},
    };

    fn upload() -> AssetAction {
        AssetAction::Create(Box::new(NewAsset { source: "upload".into(), ..NewAsset::default() }))
    }

    #[test]
    fn no_upload_gets_the_id_of_an_asset_that_was_deleted_or_has_expired() {
        let replica = &mut with_blobs(&[]);
        let expiry = AssetAction::Set(Field::ExpiresAt(Some(replica.at)));
        for (id, end) in [("deleted", AssetAction::Delete), ("expired", expiry)] {
            change(replica, id, &[upload()]).unwrap();
            assert!(!is_retired(&replica.rows, id));

            change(replica, id, &[end]).unwrap();
            replica.apply::<Library>(&LibraryCommand::Expire).unwrap();
            assert!(is_retired(&replica.rows, id));
            assert_eq!(change(replica, id, &[upload()]), Err(ErrorCode::NameTaken));
        }
    }

    #[test]
    fn a_log_of_level_6_is_replayed_with_its_reused_ids() {
        let replica = &mut with_blobs(&[]);
        for action in [upload(), AssetAction::Delete, upload(), AssetAction::Delete] {
            let command = LibraryCommand::Change(vec![Change { asset: "talk".into(), action }]);
            replica.apply_at::<Library>(Rule::Publications.level(), &command).unwrap();
        }
        assert!(!is_retired(&replica.rows, "talk"));
    }
}

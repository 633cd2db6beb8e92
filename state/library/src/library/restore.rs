//! The assets that the restore of an older backup keeps from viewers.

use alloc::{string::String, vec::Vec};

use proto::store::View;
use state_machine::{Transaction, application_table::ApplicationTable, restore::report};

use super::{Asset, PublishWhen, ReviewState, replacements, rows};

/// Withholds the assets that a `later` backup withholds or lacks. A signed URL names only the
/// asset's id, so nothing else would close the URLs of one that was deleted.
pub(super) fn withhold(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
    let applications = ApplicationTable::read(later);
    let mut blocked = 0;
    let mut unpublished = 0;

    let mut next = Some(Vec::new());
    while let Some(from) = next {
        next = rows::ASSETS.visit_page(tx, &from, |tx, _, stored| {
            // The assets of a deleted application rest with it, so one resume brings all back.
            let own = rows::asset(tx, &stored.id);
            let Some(own) = own.filter(|own| !applications.is_deleted(&own.spec.library)) else {
                return;
            };
            let new = rows::asset(later, &own.id);

            let mut asset = own.clone();
            if let Some(new) = new.as_ref().filter(|new| strictness(new) > strictness(&own)) {
                asset.review = new.review.clone();
                blocked += 1;
            }
            if is_unpublished(&own, new.as_ref()) {
                asset.publication.withdraw();
                unpublished += 1;
            }
            if asset != own {
                replacements::rewrite(tx, &own, asset);
            }
        });
    }

    [
        report("assets that were blocked or held stay so", blocked),
        report("assets that were unpublished or deleted are unpublished", unpublished),
    ]
    .concat()
}

/// Orders reviews by how firmly they keep an asset from viewers.
fn strictness(asset: &Asset) -> u8 {
    match asset.review.state() {
        None | Some(ReviewState::Passed | ReviewState::Marked) => 0,
        Some(ReviewState::Held) => 1,
        Some(ReviewState::Blocked) => 2,
    }
}

/// Whether viewers would get `own`, now or after its tasks, and do not get its `later` state.
fn is_unpublished(own: &Asset, later: Option<&Asset>) -> bool {
    let is_draft = |asset: &Asset| {
        asset.publication.is_withheld && asset.publication.when == PublishWhen::Manual
    };
    // A spent replacement has no video, and publishing it again would empty its target.
    if is_draft(own) || own.publication.is_spent() {
        return false;
    }
    later.is_none_or(|new| {
        is_draft(new) || (new.publication.is_withheld && !own.publication.is_withheld)
    })
}

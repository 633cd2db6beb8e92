//! Assets come back, but viewers get none that was taken from them.

use state_library::library::{
    self, AssetAction, Change, Judgement, Library, LibraryCommand, PublicationChange, ReviewChange,
    ReviewState, Verdict,
};
use state_machine::testing::Replica;
use state_registry::DOMAINS;

use super::restored;

fn change(replica: &mut Replica, id: &str, action: AssetAction) {
    let change = Change { asset: id.into(), action };
    replica.apply::<Library>(&LibraryCommand::Change(vec![change])).unwrap();
}

#[test]
fn assets_stay_blocked_and_unpublished_and_a_deleted_one_comes_back_unpublished() {
    let ids = ["blocked", "deleted", "sound", "unpublished"];
    let mut replica = Replica::new(DOMAINS);
    for id in ids {
        change(&mut replica, id, AssetAction::Create(Box::default()));
        change(&mut replica, id, AssetAction::Ready { info: "{}".into(), duration_ms: 1 });
    }

    let (rows, said) = restored(replica, |replica| {
        let block = Judgement { verdict: Verdict::Block, json: "{}".into() };
        change(replica, "blocked", AssetAction::Review(ReviewChange::Decide(Some(block))));
        change(replica, "deleted", AssetAction::Delete);
        change(replica, "unpublished", AssetAction::Publication(PublicationChange::Withdraw));
    });

    let assets = ids.map(|id| library::asset(&rows, id).unwrap());
    let reviews = assets.each_ref().map(|asset| asset.review.state());
    assert_eq!(reviews, [Some(ReviewState::Blocked), None, None, None]);
    assert_eq!(assets.map(|asset| asset.publication.is_withheld), [false, true, false, true]);
    assert_eq!(said.len(), 2, "{said:?}");
}

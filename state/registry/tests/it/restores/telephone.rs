//! Passwords of trunks, PINs of rules, and the phone numbers of accounts.

use state_chat::sms::{
    Digest, Sms, SmsCommand, opt_outs, phones,
    phones::{Authority, Binding, NewPhone},
};
use state_machine::testing::Replica;
use state_registry::DOMAINS;
use state_telephony::trunks::{self, RuleScope, Scope, SipEntry, SipTrunks, TrunkCommand};

use super::{restored, user, with_accounts};

fn put(replica: &mut Replica, id: &str, revision: u64, scope: Scope, sealed: &[u8]) {
    let sealed = sealed.to_vec();
    let entry = SipEntry { id: id.into(), revision, scope, description: Vec::new(), sealed };
    replica.apply::<SipTrunks>(&TrunkCommand::Put(entry)).unwrap();
}

fn bind(replica: &mut Replica, name: &str, number: u8) {
    let number = Digest([number; 16]);
    let phone = NewPhone { number, suffix: number, sealed: Vec::new(), secret: Digest([9; 16]) };
    let binding = Binding { user: user(name), phone, authority: Authority::Backend };
    replica.apply::<Sms>(&SmsCommand::Bind(Box::new(binding))).unwrap();
}

#[test]
fn no_password_or_pin_that_was_changed_or_deleted_comes_back() {
    let rule = Scope::Rule(RuleScope { pin: Some([1; 32]), ..RuleScope::default() });
    let mut replica = Replica::new(DOMAINS);
    for id in ["ST_changed", "ST_deleted", "ST_sound"] {
        put(&mut replica, id, 0, Scope::OutboundTrunk, b"first");
    }
    put(&mut replica, "SDR_deleted", 0, rule.clone(), b"first");

    let (rows, _) = restored(replica, |replica| {
        put(replica, "ST_changed", 1, Scope::OutboundTrunk, b"second");
        for id in ["ST_deleted", "SDR_deleted"] {
            replica.apply::<SipTrunks>(&TrunkCommand::Delete { id: id.into() }).unwrap();
        }
    });

    let entry = |id| trunks::entry(&rows, id).unwrap();
    assert_eq!(entry("ST_changed").sealed, b"second");
    assert_eq!(entry("ST_sound").sealed, b"first");
    // Without a password or a PIN, they would admit anybody.
    let sealed = entry("ST_deleted").sealed;
    assert!(!sealed.is_empty() && sealed != b"first");
    let scope = entry("SDR_deleted").scope;
    assert!(scope != rule && matches!(scope, Scope::Rule(RuleScope { pin: Some(_), .. })));
}

#[test]
fn a_number_that_was_given_up_opens_no_account_and_an_opt_out_stays() {
    let mut replica = with_accounts(&["changed", "removed", "sound"]);
    for (name, number) in [("changed", 1), ("removed", 2), ("sound", 3)] {
        bind(&mut replica, name, number);
    }

    let (rows, _) = restored(replica, |replica| {
        let unbind = SmsCommand::Unbind { user: user("removed"), authority: Authority::Backend };
        replica.apply::<Sms>(&unbind).unwrap();
        bind(replica, "changed", 2);
        let opt_out = SmsCommand::OptOut { number: Digest([4; 16]), sealed: Vec::new() };
        replica.apply::<Sms>(&opt_out).unwrap();
    });

    let owners = [1, 2, 3].map(|number| phones::owner(&rows, Digest([number; 16])));
    assert_eq!(owners, [None, Some(user("changed")), Some(user("sound"))]);
    assert!(phones::of_user(&rows, &user("removed")).is_none());
    assert!(opt_outs::get(&rows, Digest([4; 16])).is_some());
}

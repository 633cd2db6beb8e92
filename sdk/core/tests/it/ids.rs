//! Ids as applications write them.

use sdk_core::ids;

#[test]
fn a_cmid_is_the_uuid_of_the_example_in_rfc_9562() {
    let random = [0x0c, 0xc3, 0x18, 0xc4, 0xdc, 0x0c, 0x0c, 0x07, 0x39, 0x8f];
    let example = ids::parse_cmid("017F22E279B07CC398C4DC0C0C07398F").unwrap();

    assert_eq!(ids::new_cmid(1_645_557_742_000, random), example);
}

#[test]
fn both_users_name_their_conversation_alike() {
    assert_eq!(ids::private_conversation("bob", "ada"), "c:ada:bob");
    assert_eq!(ids::private_conversation("ada", "Bob"), "c:Bob:ada");
    assert_eq!(ids::peer_of("bob", "c:ada:bob"), Some("ada"));
    assert_eq!(ids::peer_of("cleo", "c:ada:bob"), None);
}

#[test]
fn a_conversation_that_cannot_be_the_users_is_refused_with_its_field() {
    for right in ["c:ada:bob", "g:team"] {
        assert_eq!(ids::check_conversation("ada", right), Ok(()));
    }

    for wrong in ["", "bob", "c:bob:ada", "c:ada:ada", "c:bob:cleo", "c:ada:b b", "g:", "g:a:b"] {
        let error = ids::check_conversation("ada", wrong).unwrap_err();
        assert!(error.to_string().starts_with("conversation: "), "{wrong}: {error}");
    }
}

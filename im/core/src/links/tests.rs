//! Tests of links, and of their way into and out of messages.

use platform_auth::secret::Secrets;
use proto::{im::ClientKey, store::Memory, time::LogTime};
use state_chat::{
    files::{Address, FileId, Variant},
    model::{
        ChatAction,
        message::{Content, File, Preview},
    },
    to_wire,
};

use super::{Kind, Links, address_in, pb};
use crate::requests::{self, RequestActor};

const DAY_MS: u64 = 86_400_000;
const SMALL: Address = Address { file: FileId([0xab; 16]), variant: Variant::Small };

fn at(ms: u64) -> Links {
    Links::new(Secrets { current: "secret".into(), earlier: Vec::new() }, move || LogTime(ms))
}

fn image(url: &str, thumbnail: &str) -> Content {
    let file = File { url: url.into(), name: "a b.jpg".into(), ..File::default() };
    Content::Image { file, preview: Preview { width: 4, height: 3, thumbnail: thumbnail.into() } }
}

/// What is stored of a content that Ada sends.
fn read(content: pb::Content) -> Content {
    let (to, cmid) = (Some(pb::send::To::User("bob".into())), vec![1; 16].into());
    let send = pb::Send { to, cmid, content: Some(content), options: None, seen: None };
    let actor = RequestActor {
        user: &"ada".parse().unwrap(),
        key: ClientKey::default(),
        application: None,
    };
    match requests::read(pb::client_frame::Body::Send(send), &actor).unwrap().unwrap().action {
        Some(ChatAction::Send(send)) => send.content,
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_reader_of_the_rows_signs_without_locking_them_again() {
    let locking = at(0).with_generations(|_| panic!("the rows are locked already"));
    for files in [&[SMALL.file][..], &[]] {
        let link = locking.while_reading(&Memory::default(), files).sign(SMALL, "a.jpg");
        assert_eq!(link, at(0).sign(SMALL, "a.jpg"));
    }
}

#[test]
fn a_link_is_the_same_all_day_and_lasts_through_the_next() {
    let link = at(DAY_MS).sign(SMALL, "a.jpg");
    assert_eq!(at(2 * DAY_MS - 1).sign(SMALL, "a.jpg"), link);
    assert_eq!(at(3 * DAY_MS - 1_000).verify(&link), Ok((SMALL, 1)));
    assert!(at(3 * DAY_MS + 1_000).verify(&link).is_err());
}

#[test]
fn no_character_of_a_link_can_be_changed() {
    let link = at(0).sign(SMALL, "a.jpg");
    for place in 0..link.len() {
        for letter in ["0", "A", "b"].into_iter().filter(|letter| link[place..=place] != **letter) {
            let changed = [&link[..place], letter, &link[place + 1..]].concat();
            assert!(at(0).verify(&changed).is_err(), "{changed}");
        }
    }
}

#[test]
fn any_name_gives_one_segment() {
    for name in ["", "..", "a/b\\c\n?#%", &"ü".repeat(300)] {
        let link = at(0).sign(SMALL, name);
        assert_eq!((link.matches('/').count(), link.matches('?').count()), (4, 1), "{link}");
        assert!(!link.contains("..?") && at(0).verify(&link).is_ok(), "{link}");
        assert_eq!(address_in(&format!("https://chat.example.org{link}")), Some(SMALL));
    }
}

#[test]
fn a_forwarded_content_is_stored_as_the_first_one_was() {
    let stored = image(&format!("stoa:{}", SMALL.file), &format!("{SMALL};animated#L#;animated"));
    let mut sent = to_wire::content(&stored);
    at(0).add_to_content(&mut sent);
    let Some(Kind::Image(pb::Image { file: Some(file), large_thumbnail, blurhash, .. })) =
        &sent.kind
    else {
        panic!("{sent:?}");
    };
    assert_eq!(at(0).verify(&file.url).unwrap().0, Address::original(SMALL.file));
    assert_eq!(at(0).verify(large_thumbnail).unwrap().0.variant, Variant::Large);
    assert_eq!((file.id.clone(), blurhash.as_str()), (SMALL.file.to_string(), "L#;animated"));
    assert_eq!(read(sent), stored);
}

#[test]
fn other_addresses_pass_unchanged() {
    let stored = image("https://example.org/v1/files/7/a.jpg?until=1&sig=2", "stoa:own#part");
    let mut sent = to_wire::content(&stored);
    at(0).add_to_content(&mut sent);
    assert_eq!(sent, to_wire::content(&stored));
    assert_eq!(read(sent), stored);
}

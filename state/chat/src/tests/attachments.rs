//! Tests of texts with several files.

use alloc::{boxed::Box, format, string::String, vec::Vec};

use proto::im::{Reject, reject::LimitKind};

use super::make::{World, between, text};
use crate::{
    model::{
        Body, ChatReply, Content, MessageOptions,
        command::MessageAction,
        limit::{ATTACHMENTS_MAX, CONTENT_BYTES_MAX},
        message::{Attachment, File},
    },
    plain_text,
};

fn with_files(words: &str, names: &[&str]) -> Content {
    let attachment = |name: &&str| {
        let url = if name.is_empty() { String::new() } else { format!("https://x/{name}") };
        Attachment::File { file: File { url, name: (*name).into(), ..File::default() } }
    };
    let attachments: Vec<Attachment> = names.iter().map(attachment).collect();
    Content::TextWithFiles { text: words.into(), attachments }
}

fn send(world: &mut World, content: Content) -> Result<ChatReply, Reject> {
    world.send_all("ada", &between("ada", "bob"), content, MessageOptions::default())
}

#[test]
fn files_need_no_words_but_addresses_and_count_towards_the_limits() {
    let mut world = World::of(["ada", "bob"]);
    assert!(send(&mut world, with_files("", &["a"; ATTACHMENTS_MAX])).is_ok());

    let too_many = send(&mut world, with_files("", &["a"; ATTACHMENTS_MAX + 1]));
    assert_eq!(too_many, Err(Reject::TooMany { what: LimitKind::Attachments, limit: 10 }));
    assert_eq!(send(&mut world, with_files("hi", &["a", ""])), Err(Reject::ContentInvalid));
    assert_eq!(send(&mut world, with_files("hi", &[])), Err(Reject::ContentInvalid));

    let too_large = send(&mut world, with_files(&"x".repeat(CONTENT_BYTES_MAX), &["a"]));
    assert!(matches!(too_large, Err(Reject::Length { .. })));
}

#[test]
fn an_edit_keeps_the_files_unless_it_names_others_or_none() {
    let mut world = World::of(["ada", "bob"]);
    let conversation = between("ada", "bob");
    send(&mut world, with_files("first", &["a", "b"])).unwrap();

    for (edit, expected) in [
        (text("second"), with_files("second", &["a", "b"])),
        (text(""), with_files("", &["a", "b"])),
        (with_files("third", &["b"]), with_files("third", &["b"])),
        (with_files("fourth", &[]), text("fourth")),
    ] {
        let action = MessageAction::Edit { content: Box::new(edit) };
        world.on_message("ada", &conversation, 1, action).unwrap();
        assert_eq!(world.message(&conversation, 1).body, Body::Content(expected));
    }
}

#[test]
fn a_search_reads_the_words_and_every_name() {
    let searchable = plain_text(&with_files("plans", &["cellar.pdf", "roof.pdf"]));
    assert!(["plans", "cellar", "roof"].iter().all(|word| searchable.contains(word)));
}

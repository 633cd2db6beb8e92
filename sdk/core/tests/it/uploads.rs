//! When an upload is tried again, and when none is needed.

use std::time::Duration;

use sdk_core::{
    Draft, Output, UploadOutcome,
    model::{Attachment, Content, Preview, SendOptions},
    pb::{self, client_frame::Body as Request},
};

use crate::harness::{CHAT, Harness};

#[test]
fn the_pause_after_an_interruption_doubles_up_to_half_a_minute() {
    let mut client = Harness::with_chat(pb::Conversation::default());
    let file = Draft::File { name: "note.txt".to_owned(), bytes: 1 };
    client.core.send(client.now, [1; 16], CHAT, file, SendOptions::default()).unwrap();
    client.connect();
    client.answer_sync(pb::Synced::default());

    let mut attempts = Vec::new();
    for second in 0..100 {
        client.now.uptime = Duration::from_secs(second);
        client.run();

        if client.outputs.drain(..).any(|output| matches!(output, Output::Upload { .. })) {
            attempts.push(second);
            client.core.handle_upload(client.now, [1; 16], UploadOutcome::Interrupted);
        }
    }
    assert_eq!(attempts, [0, 2, 6, 14, 30, 60, 90]);
}

#[test]
fn a_finished_upload_is_resumed_before_its_message_goes_to_a_new_session() {
    let is_send = |request: &Request| matches!(request, Request::Send(_));
    let mut client = Harness::with_chat(pb::Conversation::default());
    let file = Draft::File { name: "note.txt".to_owned(), bytes: 1 };
    client.core.send(client.now, [1; 16], CHAT, file, SendOptions::default()).unwrap();
    client.connect();
    client.core.handle_upload(client.now, [1; 16], UploadOutcome::Created("f1".to_owned()));
    client.core.handle_upload(client.now, [1; 16], UploadOutcome::Done(Box::default()));
    client.run();
    assert!(client.frame(is_send).is_some());

    client.outputs.clear();
    client.connect();
    assert!(client.frame(is_send).is_none());
    assert!(client.outputs.iter().any(
        |output| matches!(output, Output::Upload { upload, .. } if upload.id.as_deref() == Some("f1"))
    ));

    client.core.handle_upload(client.now, [1; 16], UploadOutcome::Done(Box::default()));
    client.run();
    assert!(client.frame(is_send).is_some());
}

#[test]
fn a_forwarded_text_keeps_its_files() {
    let file = |id: &str| Attachment { id: id.to_owned(), ..Attachment::default() };
    let content = Content::Text { text: "Two views".to_owned() };
    let attachments = vec![
        Content::Image { file: file("f1"), preview: Preview { width: 4, ..Preview::default() } },
        Content::File { file: file("f2") },
    ];
    let draft = Draft::Forwarded { content: content.clone(), attachments: attachments.clone() };

    let mut client = Harness::with_chat(pb::Conversation::default());
    client.core.send(client.now, [1; 16], CHAT, draft, SendOptions::default()).unwrap();
    client.connect();

    let frame = client.frame(|request| matches!(request, Request::Send(_)));
    let Some(Request::Send(send)) = frame.unwrap().body.clone() else { panic!("no send") };
    assert_eq!(Content::attachments_of(send.content.as_ref()), attachments);
    assert_eq!(Content::from(send.content), content);
}

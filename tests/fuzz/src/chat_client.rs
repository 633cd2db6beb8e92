//! Fuzz targets for what a chat client reads: the server's frames and push notifications.

use std::time::Duration;

use prost::Message as _;
use sdk_core::{
    ChatCore, Config, Draft, Interests, Now, Output, Token, ids,
    model::{Content, SendOptions},
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
    record::Stored,
};

const CONVERSATION: &str = "c:ada:bob";
/// A core that has more outputs than this without any input is in a loop.
const OUTPUTS_MAX: usize = 10_000;
const BETWEEN_FRAMES: Duration = Duration::from_millis(100);

/// Frames with their lengths, for a client that shows a conversation and has sent to it. A frame
/// with any `rid` answers a request of its kind, or else the oldest.
pub fn frames(mut data: &[u8]) {
    let mut now = Now::default();
    let mut core = client(now);
    let mut waiting = Vec::new();
    settle(&mut core, now, &mut waiting);

    while !data.is_empty() {
        let Ok(mut frame) = pb::ServerFrame::decode_length_delimited(&mut data) else { return };
        if frame.rid > 0 && !waiting.is_empty() {
            let place = waiting.iter().position(|request| answers(&frame, request));
            frame.rid = waiting.remove(place.unwrap_or(0)).rid;
        }

        now.uptime += BETWEEN_FRAMES;
        core.handle_frame(now, &frame.encode_to_vec());
        settle(&mut core, now, &mut waiting);
    }
}

/// The JSON of a push notification.
pub fn push(data: &[u8]) {
    let _ = sdk_core::decode_push(&String::from_utf8_lossy(data));
}

fn client(now: Now) -> ChatCore {
    let config = Config {
        user: "ada".to_owned(),
        device: "phone".to_owned(),
        platform: pb::Platform::default(),
        app_version: String::new(),
        seed: 1,
    };
    let mut core = ChatCore::new(config, Stored::default());

    let timelines = [(CONVERSATION.to_owned(), 1)].into();
    core.set_interests(Interests { timelines, ..Interests::default() });

    let draft = Draft::Content(Content::Text { text: "hello".to_owned() });
    let sent =
        core.send(now, ids::new_cmid(0, [7; 10]), CONVERSATION, draft, SendOptions::default());
    assert_eq!(sent, Ok(()));
    core
}

fn answers(response: &pb::ServerFrame, request: &pb::ClientFrame) -> bool {
    matches!(
        (&response.body, &request.body),
        (Some(Response::Sent(_)), Some(Request::Send(_)))
            | (Some(Response::Messages(_)), Some(Request::Pull(_)))
            | (Some(Response::Synced(_)), Some(Request::Sync(_)))
            | (Some(Response::Conversations(_)), Some(Request::ConversationList(_)))
            | (Some(Response::Revisions(_)), Some(Request::RevisionsGet(_)))
    )
}

/// Gives the core its tokens and sockets, and notes its requests.
fn settle(core: &mut ChatCore, now: Now, waiting: &mut Vec<pb::ClientFrame>) {
    for _ in 0..OUTPUTS_MAX {
        match core.poll_output(now) {
            None => return,
            Some(Output::FetchToken { .. }) => {
                core.handle_token(now, Ok(Token { text: "token".to_owned(), expires_at_s: None }));
            }
            Some(Output::Connect) => {
                waiting.clear();
                core.handle_opened(now);
            }
            Some(Output::Frame(frame)) if frame.rid > 0 => waiting.push(*frame),
            Some(_) => {}
        }
    }
    panic!("the core does not come to rest");
}

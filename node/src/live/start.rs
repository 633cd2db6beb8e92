//! Gives the routes of streams their way to chat.

use cluster_http::Error;
use futures_util::future::BoxFuture;
use im_server::Announcer;
use live_service::routes::LiveChats;
use proto::id::RoomName;
use serde_json::Value;

pub(super) struct NodeLiveChats(pub(super) Announcer);

impl LiveChats for NodeLiveChats {
    fn rooms_have_chat(&self) -> bool {
        self.0.rooms_have_chat()
    }

    fn signal<'a>(
        &'a self,
        room: &'a RoomName,
        kind: &'a str,
        data: &'a Value,
    ) -> BoxFuture<'a, Result<(), Error>> {
        Box::pin(self.0.signal(room, kind, data))
    }

    fn end<'a>(&'a self, room: &'a RoomName) -> BoxFuture<'a, Result<(), Error>> {
        Box::pin(self.0.end(room))
    }
}

//! Chat as a part of the node.

use cluster_http::part::{Part, Routes, Stage};
use futures_util::future::BoxFuture;
use im_core::{config::Limits, resume_buffer::Close};
use proto::error::NodeError;
use rooms_signal::livekit::captions::{Caption, CaptionReviewer};

use crate::{
    chat::Chat,
    rest,
    review::{ReviewKind, ReviewSubject},
    socket,
};

impl Part for Chat {
    type Settings = Limits;

    fn routes(&self) -> Routes {
        let rest = rest::endpoints().with_state(self.clone());
        Routes::rest(rest).with_protocol(socket::router(self.clone()), &[])
    }

    fn reload(&self, limits: Limits) {
        self.set_limits(limits);
    }

    async fn stop(&self, stage: Stage) {
        if stage == Stage::Disconnect {
            self.close_all(Close::Draining);
        }
    }
}

impl CaptionReviewer for Chat {
    fn reviews_captions(&self) -> bool {
        self.reviewer_of(ReviewKind::Caption).is_some()
    }

    fn review<'a>(&'a self, caption: &'a mut Caption) -> BoxFuture<'a, Result<(), NodeError>> {
        match self.reviewer_of(ReviewKind::Caption) {
            Some(reviewer) => reviewer.review(ReviewSubject::Caption(caption), ""),
            None => Box::pin(async { Ok(()) }),
        }
    }
}

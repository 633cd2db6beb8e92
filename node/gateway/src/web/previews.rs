//! The pages of links, with the title of their meeting, stream or recording for the previews that
//! messengers make. Those run no script.

use std::time::Duration;

use axum::{
    extract::State,
    http::{Method, request::Parts},
    response::Response,
};

use super::{brand::escaped, page};
use crate::state::GatewayState;

/// A back end may be asked whether a stream plays, and no page waits longer for that.
const TITLE_WITHIN: Duration = Duration::from_secs(1);

/// The start page, one folder deeper. It reads the code of a short link from its own address.
pub(super) async fn meeting(State(shared): State<GatewayState>, request: Parts) -> Response {
    answer(&shared, &request, "meeting.html").await
}

/// One page for every stream: it reads the name, or a short link's code, from its own address.
pub(super) async fn watch(State(shared): State<GatewayState>, request: Parts) -> Response {
    answer(&shared, &request, "watch.html").await
}

async fn answer(shared: &GatewayState, request: &Parts, file: &str) -> Response {
    // A browser in which somebody has opened the link asks for the title by script.
    let may_be_preview =
        request.method == Method::GET && !request.headers.contains_key("sec-fetch-user");
    if may_be_preview
        && let Ok(Some(title)) = tokio::time::timeout(TITLE_WITHIN, find(shared, request)).await
        && !title.is_empty()
    {
        let meta = format!("<meta property=\"og:title\" content=\"{}\" />", escaped(&title));
        return page::with_head(file, &meta).unwrap_or_else(page::running);
    }
    page::answer(&request.method, &request.headers, file).await.unwrap_or_else(page::running)
}

async fn find(shared: &GatewayState, request: &Parts) -> Option<String> {
    for hooks in &shared.hooks {
        if let Some(title) = hooks.title(request).await {
            return Some(title);
        }
    }
    None
}

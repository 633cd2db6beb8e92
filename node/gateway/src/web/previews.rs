//! The pages of links, with the title of their meeting, stream or recording for the previews that
//! messengers make. Those run no script.

use std::{fmt, net::IpAddr, sync::Arc, time::Duration};

use axum::{
    extract::State,
    http::{Method, request::Parts},
    response::Response,
};
use cluster_http::client_address::address;
use futures_util::future::BoxFuture;

use super::{brand::escaped, page};
use crate::GatewayState;

/// A back end may be asked whether a stream plays, and no page waits longer for that.
const TITLE_WITHIN: Duration = Duration::from_secs(1);

/// Finds the title behind the path of a short link, for the client of an address. `None`: the link
/// would not open for that client.
#[derive(Clone)]
pub struct ShortLinkTitles(pub Arc<FindTitle>);

type FindTitle = dyn Fn(String, IpAddr) -> BoxFuture<'static, Option<String>> + Send + Sync;

impl fmt::Debug for ShortLinkTitles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ShortLinkTitles")
    }
}

/// What knows the titles of links.
#[derive(Clone)]
pub(super) struct Titles {
    pub(super) gateway: GatewayState,
    pub(super) of_short_links: Option<ShortLinkTitles>,
}

/// The start page, one folder deeper. It reads the code of a short link from its own address.
pub(super) async fn meeting(State(titles): State<Titles>, request: Parts) -> Response {
    titles.answer(&request, "meeting.html").await
}

/// One page for every stream: it reads the name, or a short link's code, from its own address.
pub(super) async fn watch(State(titles): State<Titles>, request: Parts) -> Response {
    titles.answer(&request, "watch.html").await
}

impl Titles {
    async fn answer(&self, request: &Parts, file: &str) -> Response {
        // A browser in which somebody has opened the link asks for the title by script.
        let may_be_preview =
            request.method == Method::GET && !request.headers.contains_key("sec-fetch-user");
        if may_be_preview
            && let Ok(Some(title)) = tokio::time::timeout(TITLE_WITHIN, self.find(request)).await
            && !title.is_empty()
        {
            let meta = format!("<meta property=\"og:title\" content=\"{}\" />", escaped(&title));
            return page::with_head(file, &meta).unwrap_or_else(page::running);
        }
        page::answer(&request.method, &request.headers, file).await.unwrap_or_else(page::running)
    }

    async fn find(&self, request: &Parts) -> Option<String> {
        let path = request.uri.path();
        if let Some(stream) = path.strip_prefix("/watch/") {
            return self.gateway.live_api.title_for_viewer(&stream.into(), request).await.ok();
        }
        let ShortLinkTitles(find) = self.of_short_links.as_ref()?;
        find(path.to_owned(), address(&request.extensions)).await
    }
}

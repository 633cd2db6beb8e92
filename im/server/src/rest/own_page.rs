//! A page of all accounts or all groups, of which an application sees those with its prefix.

use std::{fmt::Display, str::FromStr};

use cluster_http::Error;
use state_chat::model::{
    Answer, Query, QueryKind,
    query::{Page, PageOf},
};

use super::ChatCaller;
use crate::chat::Chat;

pub(super) async fn own_page<K: Clone + Display + FromStr + Ord, V>(
    chat: &Chat,
    caller: &ChatCaller,
    wanted: PageOf<K>,
    kind: fn(PageOf<K>) -> QueryKind,
    unwrap: fn(Answer) -> Option<Page<K, V>>,
) -> Result<Page<K, V>, Error> {
    let read = |page| async move {
        unwrap(*chat.query(Query { viewer: None, kind: kind(page) }).await?).ok_or(Error::Internal)
    };
    let prefix = caller.reach.prefix();
    // The empty prefix is no id.
    let Ok(first) = prefix.parse::<K>() else { return read(wanted).await };
    let is_own = |(id, _): &(K, V)| id.to_string().starts_with(&prefix);

    let mut page =
        read(PageOf { after: wanted.after.max(Some(first)), limit: wanted.limit }).await?;
    // Whether there is a next page must not depend on the rows of others.
    if page.more {
        let after = page.rows.last().map(|(id, _)| id.clone());
        page.more = read(PageOf { after, limit: 1 }).await?.rows.iter().any(is_own);
    }
    page.rows.retain(is_own);
    Ok(page)
}

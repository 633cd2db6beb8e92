//! Search of people by name.

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints},
};
use im_core::wire::pb;
use platform_http::protojson::ProtoJson;
use proto::{
    folding::{folded, without_marks},
    im::{Profile, UserId},
};
use state_chat::{FindableByDefault, PeopleSearch};
use tokio::time::Instant;

use super::ChatCaller;
use crate::Chat;

/// Most searches of a user in a minute on one node. Each may read thousands of rows.
const SEARCHES_PER_MINUTE_MAX: u32 = 120;
/// Longest words of a search. Each is compared with thousands of names while commands wait.
const WORDS_BYTES_MAX: usize = 256;

/// What cursors are sealed for.
const CURSOR: &str = "people cursor";

const SEARCH: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/people",
    ChatCaller::USER,
    "Finds the user's contacts, and others who may be found, by the words of their names. A page \
     may be empty although more follows, so follow `next` until it is missing.",
)
.names_in_handler()
.query(&["words", "after", "as"]);

pub(super) fn endpoints() -> Endpoints<Chat> {
    Endpoints::default().serve(SEARCH, search)
}

async fn search(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::FoundPeople>, Error> {
    let viewer = request.caller.acting_user()?;
    let mut query = request.query()?;
    let words = query.remove("words").unwrap_or_default();
    if words.len() > WORDS_BYTES_MAX || without_marks(&folded(&words)).trim().is_empty() {
        let cause = format!("this must have a word, and at most {WORDS_BYTES_MAX} bytes");
        return Err(Error::field("words", cause));
    }
    let after = query.get("after").map(|after| open_cursor(&chat, after)).transpose()?;
    chat.attempts.minute(Instant::now(), format!("people {viewer}"), SEARCHES_PER_MINUTE_MAX)?;

    let findable_by_default = match chat.config.findable_by_default {
        Some(true) => FindableByDefault::Everybody,
        Some(false) => FindableByDefault::Nobody,
        None => FindableByDefault::ListedAccounts,
    };
    let links = request.caller.links(&chat);
    let reach = request.caller.reach;
    let search = PeopleSearch { viewer, prefix: reach.prefix(), words, after, findable_by_default };
    let found = chat
        .shared
        .log
        .read(move |rows| search.run(rows, &|user| reach.includes(user.as_str())))
        .await?;

    let person = |(user, Profile { name, mut avatar, .. }): (UserId, Profile)| {
        links.add_to_avatar(&mut avatar);
        pb::FoundPerson { user: user.to_string(), name, avatar }
    };
    let next = found.next.map_or_else(|| Ok(String::new()), |next| seal_cursor(&chat, &next))?;
    Ok(ProtoJson(pb::FoundPeople { people: found.people.into_iter().map(person).collect(), next }))
}

/// A cursor is the id of any account, also of one that must not be found.
fn seal_cursor(chat: &Chat, user: &UserId) -> Result<String, Error> {
    let sealed = chat.links.secrets().current.seal(CURSOR, user.as_str().as_bytes());
    sealed.map(hex::encode).ok_or(Error::Internal)
}

fn open_cursor(chat: &Chat, text: &str) -> Result<UserId, Error> {
    let opened =
        hex::decode(text).ok().and_then(|sealed| chat.links.secrets().open(CURSOR, &sealed));
    let user = opened.and_then(|bytes| String::from_utf8(bytes).ok()?.parse::<UserId>().ok());
    user.ok_or_else(|| Error::field("after", "this is not the next of an earlier page"))
}

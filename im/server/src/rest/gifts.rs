//! Gifts in live chats: a back end reports those that it has charged for, and reads the ranking.

use axum::extract::State;
use cluster_http::{
    Error, Reach,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters},
};
use im_core::{live_chat::gifts::write_ranking, wire::pb};
use platform_http::protojson::ProtoJson;
use proto::error::ErrorCode;
use state_chat::{
    audience::Words,
    gifts::{Gift, GiftCommand, Gifts, Ranking},
    model::limit::PAGE_MAX,
};

use super::{ChatCaller, live_chat::room_of, read};
use crate::{Chat, gifts::person};

const PATH: &str = "/v1/rooms/{room}/live/gifts";

const ADD: Endpoint<ChatCaller> = Endpoint::post(
    PATH,
    ChatCaller::BACKEND,
    "Counts paid gifts, each id once, and shows them in a live chat. Returns the sums.",
)
.names_in_handler()
.errors(&[ErrorCode::KeyUsed, ErrorCode::FieldLength]);
const RANKING: Endpoint<ChatCaller> = Endpoint::get(
    PATH,
    ChatCaller::BACKEND,
    "Returns a live chat's gifts, added up by sender, or those of one sender.",
)
.names_in_path()
.query(&["after", "sender", "guest"]);
const RESET: Endpoint<ChatCaller> =
    Endpoint::delete(PATH, ChatCaller::BACKEND, "Starts the ranking of a live chat's gifts anew.")
        .names_in_path();

pub(super) fn endpoints() -> Endpoints<Chat> {
    Endpoints::default().serve(ADD, add).serve(RANKING, ranking).serve(RESET, reset)
}

async fn add(
    State(chat): State<Chat>,
    PathParameters(room): PathParameters<String>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::Gifts>>,
) -> Result<ProtoJson<pb::GiftRanking>, Error> {
    let pb::Gifts { gifts } = request.body()?;
    let gifts = gifts.into_iter().map(|gift| read_gift(&request.caller.reach, gift));
    let gifts: Vec<Gift> = gifts.collect::<Result<_, _>>()?;

    let sum = chat.shared.submit::<Gifts>(&GiftCommand::Add(room_of(&room)?, gifts)).await?;
    Ok(ProtoJson(write_ranking(sum, Vec::new())))
}

async fn ranking(
    State(chat): State<Chat>,
    PathParameters(room): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::GiftRanking>, Error> {
    let room = room_of(&room)?;
    let query = request.query()?;
    let after = hex::decode(query.get("after").map_or("", String::as_str));
    let after = after.map_err(|_| Error::field("after", "this is not the next of a page"))?;
    let is_guest = query.get("guest").map_or(Ok(false), |guest| guest.parse());
    let is_guest = is_guest.map_err(|_| Error::field("guest", "this is neither true nor false"))?;
    let sender = query
        .get("sender")
        .map(|id| person(&request.caller.reach, "sender", id, is_guest))
        .transpose()?;

    let found = read(&chat, move |rows| {
        let ranking = Ranking::of(rows, &room)?;
        let tallies = match sender {
            Some(sender) => ranking.tally(rows, &sender).into_iter().collect(),
            None => ranking.page(rows, &after, PAGE_MAX + 1),
        };
        Some((ranking.sum, tallies))
    });
    let (sum, mut tallies) = found.await?.unwrap_or_default();

    let has_more = tallies.len() > PAGE_MAX;
    tallies.truncate(PAGE_MAX);
    let last = tallies.last().filter(|_| has_more);
    let next = last.map_or_else(String::new, |last| hex::encode(last.position()));
    Ok(ProtoJson(pb::GiftRanking { next, ..write_ranking(sum, tallies) }))
}

async fn reset(
    State(chat): State<Chat>,
    PathParameters(room): PathParameters<String>,
    _: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    chat.shared.submit::<Gifts>(&GiftCommand::Reset(room_of(&room)?)).await?;
    Ok(ProtoJson(pb::Done {}))
}

fn read_gift(reach: &Reach, gift: pb::Gift) -> Result<Gift, Error> {
    let pb::Gift { id, sender, guest, name, kind, price, count, text } = gift;
    let sender = person(reach, "sender", &sender, guest)?;
    Ok(Gift { id, sender, kind, price, count: count.unwrap_or(1), words: Words { name, text } })
}

//! The import of a roster: accounts, their groups and their teachers from one list.
//!
//! A request says what should exist. It is compared with the rows, which gives a [`Plan`]: the
//! account that each line means, the group that each name means, and all problems. A preview only
//! shows the plan. An import turns it into one command of `state_chat::rosters`. Nothing is ever
//! removed, and no password is reset, so a list can be sent any number of times.
//!
//! Codemap: `bodies` requests and responses; `plan` the comparison; `matching` which account a line
//! means; `passwords` making and hashing them; `command` what enters the log.

mod bodies;
mod command;
mod matching;
mod passwords;
mod plan;

use std::sync::Arc;

use axum::{
    Json,
    extract::{FromRef, State},
};
use cluster_http::{
    ApiState, Error,
    endpoint::{ApiRequest, Endpoint, Endpoints},
};
use im_server::{Chat, rest::ChatCaller};
use media_library::api::LibraryJson;
use proto::{error::ErrorCode, im::UserId, store::View};
use state_chat::rosters::Rosters;
use tokio::sync::Mutex;

use self::{
    bodies::{Roster, RosterLine, RosterResult},
    passwords::{FirstPasswords, HashCache},
    plan::{Plan, person_digest},
};
use crate::Meetings;

/// Most lines of a roster, and most memberships of all of them. Both fit one entry of the log.
const LINES_MAX: usize = 2_000;
const MEMBERSHIPS_MAX: usize = 10_000;
/// Most groups of a roster.
const GROUPS_MAX: usize = 500;

const PREVIEW: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/rosters/preview",
    ChatCaller::BACKEND,
    "Says what importing a list of people and their groups would do, and names every problem.",
);
const IMPORT: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/rosters/import",
    ChatCaller::BACKEND,
    "Makes all accounts and groups of a list, or none. A request hashes at most 100 passwords: \
     repeat it until `imported` is true.",
)
.errors(&[ErrorCode::AccountExists, ErrorCode::AccountNotFound, ErrorCode::TooMany]);

/// The routes' state on one node.
#[derive(Clone)]
struct RosterService {
    meetings: Meetings,
    /// An import holds it, so that all imports together keep one thread busy at most.
    hashes: Arc<Mutex<HashCache>>,
}

pub(crate) fn endpoints(meetings: Meetings) -> Endpoints<()> {
    let service = RosterService { meetings, hashes: Arc::default() };
    Endpoints::default().serve(PREVIEW, preview).serve(IMPORT, import).with_state(service)
}

/// Whether a roster has listed an account under this name, in any spelling.
pub(crate) fn is_listed_as(rows: &dyn View, user: &UserId, name: &str) -> bool {
    state_chat::listed_name(rows, user) == Some(person_digest(name))
}

async fn preview(
    State(service): State<RosterService>,
    request: ApiRequest<ChatCaller, LibraryJson<Roster>>,
) -> Result<Json<RosterResult>, Error> {
    let plan = service.plan(request.body()?.accounts).await?;
    Ok(Json(RosterResult::of(&plan)))
}

async fn import(
    State(service): State<RosterService>,
    request: ApiRequest<ChatCaller, LibraryJson<Roster>>,
) -> Result<Json<RosterResult>, Error> {
    let Roster { accounts, password_seed } = request.body()?;
    let meetings = &service.meetings;
    let passwords = FirstPasswords::new(&meetings.chat, password_seed)?;

    let mut hashes = service.hashes.lock().await;
    let plan = service.plan(accounts).await?;
    plan.check()?;

    let mut result = RosterResult::of(&plan);
    result.passwords_left = passwords.hash_some(&plan, &mut hashes).await?;
    if result.passwords_left > 0 {
        return Ok(Json(result));
    }

    let issued: Vec<_> =
        plan.people.iter().map(|one| passwords.issued(&plan, one, &hashes)).collect();
    meetings.context.api.submit::<Rosters>(&command::of(&plan, &issued)?).await?;

    result.imported = true;
    for (account, issued) in result.accounts.iter_mut().zip(issued) {
        account.password = issued.map(|issued| issued.password);
    }
    Ok(Json(result))
}

impl RosterService {
    async fn plan(&self, lines: Vec<RosterLine>) -> Result<Plan, Error> {
        if lines.len() > LINES_MAX {
            return Err(Error::TooMany { what: "accounts", limit: LINES_MAX });
        }
        if lines.iter().map(|line| line.groups.len()).sum::<usize>() > MEMBERSHIPS_MAX {
            return Err(Error::TooMany { what: "memberships", limit: MEMBERSHIPS_MAX });
        }

        let log = self.meetings.log();
        let applications = log.state().applications.clone();
        let now = log.log_time();
        let plan = log.read(move |rows| {
            let is_foreign =
                |name: &str| applications.owner(name).is_some() || applications.is_deleted(name);
            Plan::new(rows, now, &is_foreign, lines)
        });

        let plan = plan.await?;
        if plan.classes.len() > GROUPS_MAX {
            return Err(Error::TooMany { what: "groups", limit: GROUPS_MAX });
        }
        Ok(plan)
    }
}

impl FromRef<RosterService> for Chat {
    fn from_ref(service: &RosterService) -> Self {
        Self::from_ref(&service.meetings)
    }
}

impl FromRef<RosterService> for ApiState {
    fn from_ref(service: &RosterService) -> Self {
        Self::from_ref(&service.meetings)
    }
}

//! The dry run of an import.
//!
//! It takes all kinds of rows at once, because messages can only be judged with their accounts and
//! their group.

use axum::extract::State;
use cluster_http::{Error, endpoint::ApiRequest};
use im_core::{requests, wire::pb};
use platform_http::protojson::ProtoJson;

use super::{ImportBody, Importer, history, import_friends, import_groups, import_members};
use crate::{
    Chat,
    rest::{ChatCaller, accounts::import_accounts},
};

const LISTS: [&str; 5] = ["accounts", "friends", "groups", "members", "messages"];

pub(super) async fn dry_run(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::ImportDryRun>>,
) -> Result<ProtoJson<pb::ImportDryRunResult>, Error> {
    let mut importer = Importer::dry_run(&chat, &request.caller);
    let mut body = ImportBody::read(request, &LISTS)?;
    let mut result = pb::ImportDryRunResult {
        accounts: import_accounts(&mut importer, &mut body).await?,
        friends: import_friends(&mut importer, &mut body).await?,
        groups: import_groups(&mut importer, &mut body).await?,
        ..pb::ImportDryRunResult::default()
    };

    if body.has("members") {
        let group = requests::group_id(&importer.reach, body.text("group"))?;
        result.members = import_members(&mut importer, &group, &mut body).await?;
    }
    if body.has("messages") {
        let conversation = requests::conversation(&importer.reach, body.text("conversation"))?;
        result.messages = history::import_messages(&mut importer, &conversation, &mut body).await?;
    }
    Ok(ProtoJson(result))
}

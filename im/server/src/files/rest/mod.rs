//! The routes: `uploads` tus; `download` signed links; `catalog` descriptions, usage and deletion;
//! `info` rows in wire form.

mod catalog;
mod download;
mod info;
mod uploads;

use std::{ops::Deref, sync::Arc};

use axum::extract::FromRef;
use cluster_http::{Error, rest::Endpoints};
use proto::error::{ErrorCode, NodeError};
use state_chat::files::{File, FileId};

use crate::{Chat, files::service::Service, rest::ChatCaller};

/// The state of the handlers.
#[derive(Clone)]
struct Api(Arc<Service>);

impl Deref for Api {
    type Target = Arc<Service>;

    fn deref(&self) -> &Arc<Service> {
        &self.0
    }
}

impl FromRef<Api> for Chat {
    fn from_ref(api: &Api) -> Self {
        api.context.chat.clone()
    }
}

pub(crate) fn endpoints(service: &Arc<Service>) -> Endpoints<()> {
    let api = Api(Arc::clone(service));
    let endpoints = uploads::endpoints(&api).merge(download::endpoints());
    endpoints.merge(catalog::endpoints()).with_state(api)
}

fn file_id(text: &str) -> Result<FileId, Error> {
    text.parse().map_err(|cause| NodeError::new(ErrorCode::FileNotFound, cause).into())
}

/// Whether a caller may write to a file, delete it, and see who holds it.
fn is_in_charge(caller: &ChatCaller, file: &File) -> bool {
    if caller.user.is_some() {
        caller.user == file.owner
    } else {
        caller.is_backend()
            && caller.reach.includes(file.owner.as_ref().map_or("", |owner| owner.as_str()))
    }
}

/// A file belongs to the application of its owner. One without may be sent to anybody.
fn is_in_reach(caller: &ChatCaller, file: &File) -> bool {
    file.owner.as_ref().is_none_or(|owner| caller.reach.includes(owner.as_str()))
}

/// Refuses the back end of an application that names no user: files without an owner are the
/// cluster's.
fn require_owner(caller: &ChatCaller) -> Result<(), Error> {
    if caller.reach.application().is_some() { caller.acting_user().map(drop) } else { Ok(()) }
}

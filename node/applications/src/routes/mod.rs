//! The routes of applications, API keys and usage.

mod applications;
mod fields;
mod keys;
mod usage;

use axum::extract::FromRef;
use cluster_http::{
    ApiState, Caller, Error,
    endpoint::{ApiCaller, Endpoints, Right},
};
use proto::error::NodeError;
use state_machine::{
    Domain,
    application_table::{Application, ApplicationTable},
};

use crate::Registrar;

const READER: Right<ApiCaller> =
    Right::new("nodeAdmin, or an application's roomList without a room", |caller, _| match &caller
        .application
    {
        None => caller.require_node_admin(),
        Some(_) if caller.grant.room.is_none() => caller.require_room_list(),
        Some(_) => Err(Error::GrantMissing("roomList for all rooms")),
    });

/// The state of the handlers.
#[derive(Clone)]
struct Customers {
    api: ApiState,
    registrar: Registrar,
}

impl FromRef<Customers> for ApiState {
    fn from_ref(customers: &Customers) -> Self {
        customers.api.clone()
    }
}

impl Customers {
    /// Submits a command, and puts it into force on this node before it is answered.
    async fn submit<D>(&self, command: &D::Command) -> Result<(), Error>
    where
        D: Domain<Output = (), Reject = NodeError>,
    {
        self.api.submit::<D>(command).await?;
        self.registrar.refresh();
        Ok(())
    }
}

/// The routes of this crate.
#[must_use]
pub(crate) fn endpoints(api: &ApiState, registrar: &Registrar) -> Endpoints<()> {
    let all = usage::endpoints().merge(applications::endpoints()).merge(keys::endpoints());
    all.with_state(Customers { api: api.clone(), registrar: registrar.clone() })
}

fn visible<'a>(
    all: &'a ApplicationTable,
    caller: &Caller,
) -> impl Iterator<Item = &'a Application> {
    all.all().filter(|application| {
        caller.application.as_ref().is_none_or(|own| *own == application.name)
    })
}

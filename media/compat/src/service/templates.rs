//! The actions on templates and schedules that read before they answer.

use media_library::api::{Error, Scope};
use media_model::task::Template;
use proto::error::ErrorCode;
use serde_json::{Value, json};

use super::{CallerBuckets, Compat};
use crate::{
    Failure,
    mapping::{listing::Listing, schedules, templates::TemplateType},
    table::Reader,
};

impl Compat {
    pub(super) async fn modify_template(
        &self,
        scope: &Scope,
        kind: TemplateType,
        number: u32,
        patch: &Value,
    ) -> Result<Value, Failure> {
        self.template(scope, kind, number).await?;
        self.tasks.patch_template(scope, kind.kind, number, patch).await?;
        Ok(json!({}))
    }

    pub(super) async fn delete_template(
        &self,
        scope: &Scope,
        kind: TemplateType,
        number: u32,
    ) -> Result<Value, Failure> {
        if self.template(scope, kind, number).await?.preset {
            let cause = "a preset cannot be deleted";
            return Err(Failure::new("InvalidParameterValue.DeleteDefaultTemplate", cause));
        }
        self.tasks.delete_template(scope, kind.kind, number).await?;
        Ok(json!({}))
    }

    pub(crate) async fn describe_templates(
        &self,
        scope: &Scope,
        kind: TemplateType,
        given: &Value,
    ) -> Result<Value, Failure> {
        let templates = self.tasks.templates(scope, kind.kind).await?;
        let of_kind = templates.iter().filter(|template| kind.includes(template));
        let listing = Listing {
            numbers: ("Definitions", "Definition"),
            filters: &["Type", "Name", "ContainerType", "PureAudio", "ProcessType"]
                .map(|name| (name, name)),
            name: &format!("{}TemplateSet", kind.name),
        };
        listing
            .page(given, of_kind.map(|template| kind.describe(&self.sources, template)).collect())
    }

    pub(super) async fn modify_schedule(
        &self,
        scope: &Scope,
        number: u32,
        given: &Value,
    ) -> Result<Value, Failure> {
        let old = self.tasks.orchestration(scope, number).await?;
        let buckets = CallerBuckets { sources: &self.sources, scope };
        let patch = schedules::change(Reader::new(&buckets), given, &old)?;
        self.tasks.patch_orchestration(scope, number, &patch).await?;
        Ok(json!({}))
    }

    pub(super) async fn describe_schedules(
        &self,
        scope: &Scope,
        given: &Value,
    ) -> Result<Value, Failure> {
        let all = self.tasks.orchestrations(scope).await?;
        let listing = Listing {
            numbers: ("ScheduleIds", "ScheduleId"),
            filters: &[("Status", "Status"), ("TriggerType", "Trigger.Type")],
            name: "ScheduleInfoSet",
        };
        listing.page(
            given,
            all.iter().map(|schedule| schedules::describe(&self.sources, schedule)).collect(),
        )
    }

    async fn template(
        &self,
        scope: &Scope,
        kind: TemplateType,
        number: u32,
    ) -> Result<Template, Error> {
        let template = self.tasks.template(scope, kind.kind, number).await?;
        if kind.includes(&template) {
            Ok(template)
        } else {
            Err(ErrorCode::TemplateNotFound.into())
        }
    }
}

//! The actions on hot words.

use media_library::api::Scope;
use media_model::task::TemplateKind;
use serde_json::{Value, json};

use super::Compat;
use crate::{
    Failure,
    mapping::hotwords::{self, Hotwords, HotwordsAction},
};

const KIND: TemplateKind = TemplateKind::Glossary;

impl Compat {
    pub(super) async fn carry_out_hotwords(
        &self,
        scope: &Scope,
        action: HotwordsAction,
    ) -> Result<Value, Failure> {
        match action {
            HotwordsAction::Create(change) => {
                let template =
                    self.tasks.put_template(scope, KIND, None, change.apply(None)).await?;
                Ok(json!({"HotwordsId": hotwords::id_of(template.number)}))
            }
            HotwordsAction::Modify(number, change) => {
                let old = self.tasks.template(scope, KIND, number).await?;
                self.tasks
                    .put_template(scope, KIND, Some(number), change.apply(Some(&old)))
                    .await?;
                Ok(json!({}))
            }
            HotwordsAction::Delete(number) => {
                self.tasks.delete_template(scope, KIND, number).await?;
                Ok(json!({}))
            }
            HotwordsAction::Describe(given) => {
                self.with_hotwords(scope, &|all| Hotwords::describe(all, &given)).await
            }
            HotwordsAction::List(given) => {
                self.with_hotwords(scope, &|all| Hotwords::list(all, &given)).await
            }
        }
    }

    async fn with_hotwords(
        &self,
        scope: &Scope,
        answer: &(dyn Fn(&[Hotwords<'_>]) -> Result<Value, Failure> + Sync),
    ) -> Result<Value, Failure> {
        let glossaries = self.tasks.templates(scope, KIND).await?;
        let subtitles = self.tasks.templates(scope, TemplateKind::Subtitles).await?;
        let all: Vec<_> = glossaries.iter().map(|list| Hotwords::new(list, &subtitles)).collect();
        answer(&all)
    }
}

//! The members' sites and readiness, gathered while clients ask for them, and for a new member.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use platform_runtime::spawn;
use proto::id::NodeId;
use tokio::{sync::Mutex, task::JoinError, time::Instant};

use crate::site::SiteReport;

/// How long a survey is reused. Longer lists a stopped node for longer; shorter lets callers
/// without a token cause more traffic between nodes.
const SURVEY_AGE_MAX: Duration = Duration::from_secs(2);

/// Every member, with `None` for one whose site is not known.
pub(super) type Survey = BTreeMap<NodeId, Option<SiteReport>>;

/// The latest survey, which all requests share.
#[derive(Clone, Default)]
pub(super) struct SurveyCache(Arc<Mutex<CachedSurvey>>);

#[derive(Default)]
struct CachedSurvey {
    survey: Arc<Survey>,
    taken_at: Option<Instant>,
}

impl SurveyCache {
    /// Keeps the sites of a survey. Its readiness is not used: a new member's is about to change.
    pub(super) async fn learn(&self, mut survey: Survey) -> Arc<Survey> {
        let mut cached = self.0.lock().await;
        keep_silent_sites(&mut survey, &cached.survey);
        *cached = CachedSurvey { survey: Arc::new(survey), taken_at: None };
        Arc::clone(&cached.survey)
    }

    /// The latest survey. Runs `ask_members` if that is too old.
    pub(super) async fn get(
        &self,
        ask_members: impl Future<Output = Survey> + Send + 'static,
    ) -> Result<Arc<Survey>, JoinError> {
        let mut cached = Arc::clone(&self.0).lock_owned().await;
        if cached.taken_at.is_some_and(|at| at.elapsed() < SURVEY_AGE_MAX) {
            return Ok(Arc::clone(&cached.survey));
        }

        // In a task, or else each caller that hangs up would have the next one start over.
        let refresh = spawn::task(async move {
            let mut survey = ask_members.await;
            keep_silent_sites(&mut survey, &cached.survey);
            *cached = CachedSurvey { survey: Arc::new(survey), taken_at: Some(Instant::now()) };
            Arc::clone(&cached.survey)
        });
        refresh.await
    }
}

/// The clients of a region that is down are still to be told its nearest neighbour.
pub(super) fn keep_silent_sites(survey: &mut Survey, earlier: &Survey) {
    for (node, report) in survey.iter_mut().filter(|(_, report)| report.is_none()) {
        let last = earlier.get(node).cloned().flatten();
        *report = last.map(|last| SiteReport { is_ready: false, ..last });
    }
}

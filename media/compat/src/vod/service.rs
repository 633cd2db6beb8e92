//! Carries out the actions.

use std::{collections::BTreeMap, time::Duration};

use media_library::{
    AssetEdit, AssetRecord, COVER_BYTES_MAX, Change, Library, StagedFile,
    api::{Scope, id},
    check_cover,
    ingest::Ingest,
    playback::Playback,
};
use media_model::{
    asset::{FileRole, NewAsset, PlaybackUrls},
    location::MediaInput,
    review::Verdict,
    task::{NewTask, TemplateKind},
    track::TrackOrigin,
};
use media_tasks::Tasks;
use proto::error::ErrorCode;
use serde_json::{Value, json};

use super::{
    Action,
    action::{EVENTS_MAX, Fetch, MediaChange},
    classes::{self, Classes},
    events::VodEvent,
    media::{self, Media, Sections},
    processing, results,
    search::MediaSearch,
};
use crate::{
    Compat, Failure,
    mapping::{id::TaskType, templates::TemplateType},
    procedure::orchestration_named,
    table::set,
};

/// How often a change is tried of an asset that others keep changing.
const ATTEMPTS_MAX: usize = 8;
/// How long `PullEvents` waits for an event. Its clients give up after ten seconds.
const EVENT_WITHIN: Duration = Duration::from_secs(5);

/// The note of a ban, which remembers the moderator's verdict that the ban displaces.
fn ban_note(displaced: Option<Verdict>) -> String {
    let after = displaced.map(|verdict| format!(", after {}", verdict.name()));
    format!("ForbidMediaDistribution{}", after.unwrap_or_default())
}

fn verdict_before_ban(note: &str) -> Option<Verdict> {
    [Verdict::Pass, Verdict::Mark].into_iter().find(|&verdict| note == ban_note(Some(verdict)))
}

/// The services behind the actions of the VOD API. Cheap to clone.
#[derive(Clone)]
pub struct Vod {
    /// Assets and categories.
    pub library: Library,
    /// Fetches.
    pub ingest: Ingest,
    /// Signs URLs.
    pub playback: Playback,
    /// Knows the orchestrations.
    pub tasks: Tasks,
}

/// One request.
struct Call<'a> {
    vod: &'a Vod,
    /// Starts tasks, as for the MPS API.
    compat: &'a Compat,
    scope: &'a Scope,
    /// The scheme and host that it went to.
    origin: &'a str,
    classes: Classes,
}

impl Vod {
    /// `origin` is what URLs begin with unless the library has a public one.
    pub(crate) async fn carry_out(
        &self,
        compat: &Compat,
        scope: &Scope,
        origin: &str,
        action: Action,
    ) -> Result<Value, Failure> {
        let classes = Classes(self.library.categories(scope).await?);
        let call = Call { vod: self, compat, scope, origin, classes };
        match action {
            Action::CreateClass { parent, name } => call.create_class(parent, &name).await,
            Action::RenameClass { class, name } => call.rename_class(class, &name).await,
            Action::DeleteClass(class) => {
                let id = &call.classes.find(class, "ClassId")?.id;
                Ok(self.library.delete_category(scope, id, None).await.map(|()| json!({}))?)
            }
            Action::DescribeClasses => Ok(call.classes.describe()),
            Action::Search(search, sections) => call.search(*search, &sections).await,
            Action::Describe(ids, sections) => call.describe(ids, &sections).await,
            Action::Modify(id, change) => call.modify(&id, &change).await,
            Action::Delete(id) => {
                let asset = self.library.find(scope, &id).await?.asset.id;
                Ok(self.library.commit(vec![Change::Delete { asset }]).await.map(|()| json!({}))?)
            }
            Action::Forbid { files, is_forbidden } => call.forbid(files, is_forbidden).await,
            Action::DescribeTranscodeTemplates(given) => {
                compat.describe_templates(scope, TemplateType::TRANSCODE, &given).await
            }
            Action::Fetch(fetch) => call.fetch(*fetch).await,
            Action::DescribeFetch(id) => {
                Ok(call.media(&self.library.find(scope, &id).await?).describe_fetch())
            }
            Action::Process(task) => call.process(*task).await,
            Action::ProcessByProcedure(task, name) => {
                let orchestration = Some(call.orchestration(&name, "ProcedureName").await?);
                let task = NewTask { orchestration, ..*task };
                compat.start_task(scope, task, TaskType::Schedule).await
            }
            Action::DescribeTask(id) => call.describe_task(&id).await,
            Action::PullEvents => call.pull_events().await,
            Action::ConfirmEvents(sequences) => {
                Ok(self.library.confirm_events(scope, sequences).await.map(|()| json!({}))?)
            }
        }
    }
}

impl Call<'_> {
    /// Its id is a number, so that the bodies of page recordings can name it too.
    async fn create_class(&self, parent: i64, name: &str) -> Result<Value, Failure> {
        let (id, parent) = (rand::random_range(1..=i32::MAX), self.classes.parent(parent)?);
        let id = self
            .vod
            .library
            .put_category(self.scope, &id.to_string(), name, parent, None)
            .await?
            .id;
        Ok(json!({"ClassId": classes::number_of(&id)}))
    }

    async fn rename_class(&self, class: i64, name: &str) -> Result<Value, Failure> {
        let old = self.classes.find(class, "ClassId")?;
        let (parent, version) = (old.parent.clone(), Some(old.version));
        self.vod.library.put_category(self.scope, &old.id, name, parent, version).await?;
        Ok(json!({}))
    }

    async fn search(&self, search: MediaSearch, sections: &Sections) -> Result<Value, Failure> {
        let library = &self.vod.library;
        let found = library.search(self.scope, search.with_classes(&self.classes)?).await?;
        let mut described = Vec::new();
        for asset in &found.assets {
            match library.record(&asset.id).await {
                Ok(record) => described.push(self.media_info(&record, sections).await),
                Err(error) if error.code == ErrorCode::AssetNotFound => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(json!({"TotalCount": found.total, "MediaInfoSet": described}))
    }

    async fn describe(&self, ids: Vec<String>, sections: &Sections) -> Result<Value, Failure> {
        let (mut described, mut absent) = (Vec::new(), Vec::new());
        for id in ids {
            match self.vod.library.find(self.scope, &id).await {
                Ok(record) => described.push(self.media_info(&record, sections).await),
                Err(error) if error.code == ErrorCode::AssetNotFound => absent.push(id),
                Err(error) => return Err(error.into()),
            }
        }
        Ok(json!({"MediaInfoSet": described, "NotExistFileIdSet": absent}))
    }

    /// Chapters that cannot be read are left out, so that one lost file fails no search.
    async fn media_info(&self, record: &AssetRecord, sections: &Sections) -> Value {
        let mut info = self.media(record).describe(sections);
        if sections.contains(media::KEY_FRAMES)
            && let Ok(titles) = self.vod.library.chapter_titles(record).await
        {
            set(&mut info, media::KEY_FRAMES, media::key_frames(&titles));
        }
        info
    }

    /// A ban is a moderator's block. Ending it by publishing would also release a video that waits
    /// for its watermark.
    async fn forbid(&self, ids: Vec<String>, is_forbidden: bool) -> Result<Value, Failure> {
        let (mut changes, mut absent) = (Vec::new(), Vec::new());
        for asset in ids {
            let Some(record) = self.remaining(Some(&asset)).await? else {
                absent.push(asset);
                continue;
            };
            let decision = record.asset.review.and_then(|review| review.decision);
            let is_blocked = decision.as_ref().is_some_and(|it| it.verdict == Verdict::Block);
            let key = self.scope.key.clone();

            if is_forbidden && !is_blocked {
                let note = ban_note(decision.map(|it| it.verdict));
                changes.push(Change::Decide { asset, verdict: Verdict::Block, note, key });
            } else if !is_forbidden && is_blocked {
                // Without a moderator's earlier verdict, a classifier's block would count again.
                changes.push(match decision.and_then(|it| verdict_before_ban(&it.note)) {
                    Some(verdict) => {
                        let note = "restored by ForbidMediaDistribution".into();
                        Change::Decide { asset, verdict, note, key }
                    }
                    None => Change::WithdrawDecision { asset },
                });
            }
        }

        if !changes.is_empty() {
            self.vod.library.commit(changes).await?;
        }
        Ok(json!({"NotExistFileIdSet": absent}))
    }

    /// Tags and chapters are added to those that the asset has, so it must not change meanwhile.
    async fn modify(&self, id: &str, change: &MediaChange) -> Result<Value, Failure> {
        let category = change.class.map(|class| self.classes.id(class, "ClassId")).transpose()?;
        let category = category.map(Option::unwrap_or_default);
        for _ in 0..ATTEMPTS_MAX {
            let record = self.vod.library.find(self.scope, id).await?;
            let (category, tags) = (category.clone(), Some(change.tags(&record.asset.tags)));
            let edit = AssetEdit { category, tags, ..change.edit.clone() };
            let mut changes = vec![
                Change::RequireVersion { asset: id.into(), version: record.asset.version },
                Change::Edit { asset: id.into(), edit },
            ];
            let added_subtitles = self.stage_files(&record, change, &mut changes).await?;

            match self.vod.library.commit(changes).await {
                Err(error) if error.code == ErrorCode::VersionChanged => continue,
                committed => committed?,
            }
            let record = self.vod.library.find(self.scope, id).await?;
            let media = self.media(&record);
            let added: Value = added_subtitles.iter().filter_map(|id| media.subtitle(id)).collect();
            let cover = media.urls.cover.as_deref().filter(|_| change.cover.is_some());
            return Ok(json!({"CoverUrl": cover.unwrap_or_default(), "AddedSubtitleSet": added}));
        }
        Err(Failure::new("FailedOperation", "others keep changing the file; try again"))
    }

    /// Appends the changes of the cover and the tracks. Returns the ids of the added subtitles.
    async fn stage_files(
        &self,
        record: &AssetRecord,
        change: &MediaChange,
        changes: &mut Vec<Change>,
    ) -> Result<Vec<String>, Failure> {
        let library = &self.vod.library;
        let subtitles = || record.files_of(FileRole::Subtitles).map(|stored| &stored.file.id);
        if change.deleted_subtitles.iter().any(|id| subtitles().all(|known| known != id)) {
            let cause = "the file has no such subtitles";
            return Err(Failure::invalid(cause).within("DeleteSubtitleIds"));
        }
        let is_deleted =
            |id: &String| change.clears_subtitles || change.deleted_subtitles.contains(id);
        let deleted = subtitles().filter(|id| is_deleted(id));
        let asset = &record.asset.id;
        changes.extend(
            deleted.map(|id| Change::RemoveFile { asset: asset.clone(), file: id.clone() }),
        );

        if let Some(image) = &change.cover {
            let staged = library.stage_cover(record, image).await;
            changes
                .extend(staged.map_err(|error| Failure::from(error).within("CoverData"))?.changes);
        }

        if let Some(chapters) = &change.chapters {
            let mut titles = if chapters.clears {
                BTreeMap::new()
            } else {
                library.chapter_titles(record).await?
            };
            chapters.apply(&mut titles);
            let staged = library.stage_chapter_titles(record, titles).await;
            changes.extend(staged.map_err(|it| Failure::from(it).within("AddKeyFrameDescs"))?);
        }

        let mut added = Vec::new();
        for (index, new) in change.added_subtitles.iter().enumerate() {
            let content = new.content.clone().into();
            let staged =
                library.stage_subtitles(record, &new.language, new.label.as_deref(), content, None);
            let field = format!("AddSubtitles[{index}]");
            let StagedFile { id, changes: own, .. } =
                staged.await.map_err(|error| Failure::from(error).within(&field))?;

            // The API keeps both, so its caller does not expect to lose the first.
            if let Some(lost) = removed_uploads(record, &own).find(|id| !is_deleted(id)) {
                let cause = format_args!("{lost} has that language; name it in DeleteSubtitleIds");
                return Err(Failure::invalid(cause).within(&field));
            }
            changes.extend(own);
            added.push(id);
        }
        Ok(added)
    }

    async fn process(&self, mut task: NewTask) -> Result<Value, Failure> {
        let templates = self.vod.tasks.templates(self.scope, TemplateKind::Transcode).await?;
        processing::join_playlists(&mut task, &templates)?;
        self.compat.start_task(self.scope, task, TaskType::Workflow).await
    }

    async fn describe_task(&self, id: &str) -> Result<Value, Failure> {
        let task = self.vod.tasks.task(self.scope, id).await?;
        let record = self.remaining(task.asset.as_deref()).await?;
        let media = record.as_ref().map(|record| self.media(record));
        Ok(results::detail(&self.compat.sources, &task, media.as_ref()))
    }

    async fn pull_events(&self) -> Result<Value, Failure> {
        let is_wanted = |recorded: &_| VodEvent::of(recorded).is_some();
        let leased = self.vod.library.lease_events(self.scope, EVENTS_MAX, EVENT_WITHIN, is_wanted);

        let mut described = Vec::new();
        for recorded in leased.await? {
            let Some(event) = VodEvent::of(&recorded) else { continue };
            let record = self.remaining(event.asset()).await?;
            let media = record.as_ref().map(|record| self.media(record));
            described.push(event.describe(&self.compat.sources, recorded.sequence, media.as_ref()));
        }
        Ok(json!({"EventSet": described}))
    }

    /// The asset of a task or an event, unless it has been deleted since.
    async fn remaining(&self, id: Option<&str>) -> Result<Option<AssetRecord>, Failure> {
        let Some(id) = id else { return Ok(None) };
        match self.vod.library.find(self.scope, id).await {
            Err(error) if error.code == ErrorCode::AssetNotFound => Ok(None),
            found => Ok(Some(found?)),
        }
    }

    /// The number of the orchestration that the request names in `field`.
    async fn orchestration(&self, name: &str, field: &str) -> Result<u32, Failure> {
        let number = orchestration_named(&self.vod.tasks, self.scope, name).await?;
        number.ok_or_else(|| Failure::invalid("there is no such orchestration").within(field))
    }

    async fn fetch(&self, fetch: Fetch) -> Result<Value, Failure> {
        let Fetch { url, cover_url, asset, class, procedure, session } = fetch;
        let id = self.new_asset_id(session.as_deref()).await?;
        let mut asset = NewAsset { category: self.classes.id(class, "ClassId")?, ..asset };
        if let Some(name) = procedure {
            asset.orchestration = Some(self.orchestration(&name, "Procedure").await?);
        }
        let mut cover = None;
        if let Some(url) = cover_url {
            cover = Some(self.read_cover(&url).await.map_err(|it| it.within("CoverUrl"))?);
        }

        self.vod.ingest.fetch(self.scope, &id, asset, MediaInput::Url(url)).await?;
        if let Some(image) = cover
            && let Err(failure) = self.set_cover(&id, &image).await
        {
            // The caller does not learn of the asset, and may repeat the request.
            self.vod.library.commit(vec![Change::Delete { asset: id }]).await?;
            return Err(failure.within("CoverUrl"));
        }
        Ok(json!({"TaskId": media::task_id(&id)}))
    }

    async fn read_cover(&self, url: &str) -> Result<Vec<u8>, Failure> {
        let image =
            self.compat.sources.read(url, COVER_BYTES_MAX).await.map_err(Failure::invalid)?;
        check_cover(&image)?;
        Ok(image)
    }

    async fn set_cover(&self, asset: &str, image: &[u8]) -> Result<(), Failure> {
        let library = &self.vod.library;
        let staged = library.stage_cover(&library.find(self.scope, asset).await?, image).await?;
        Ok(library.commit(staged.changes).await?)
    }

    /// A `SessionId` has one asset, and is refused for as long as that exists.
    async fn new_asset_id(&self, session: Option<&str>) -> Result<String, Failure> {
        let Some(session) = session else { return Ok(id::random("AS")) };
        let key = self.scope.key.as_bytes();
        let ids = id::AssetIds::derived(&[b"PullUpload", key, session.as_bytes()]);
        let id = self.vod.library.choose_id(ids).await?;
        match self.vod.library.find(self.scope, &id).await {
            Err(error) if error.code == ErrorCode::AssetNotFound => Ok(id),
            Err(error) => Err(error.into()),
            Ok(_) => {
                let cause = format!("the task {} has used it", media::task_id(&id));
                Err(Failure::invalid(cause).within("SessionId"))
            }
        }
    }

    fn media<'a>(&'a self, record: &'a AssetRecord) -> Media<'a> {
        let (playback, key) = (&self.vod.playback, Some(self.scope.key.as_str()));
        // Back ends store the URL of an upload's event, which does not wait for the procedure.
        let urls = playback.urls(record, self.origin, key).unwrap_or_else(|_| PlaybackUrls {
            hls: playback.awaited_playlist(record, self.origin, key),
            ..PlaybackUrls::default()
        });
        Media { record, urls, classes: &self.classes }
    }
}

/// The ids of the tracks that a person has uploaded, and that the changes remove.
fn removed_uploads<'a>(
    record: &'a AssetRecord,
    changes: &'a [Change],
) -> impl Iterator<Item = &'a String> {
    changes.iter().filter_map(|change| {
        let Change::RemoveFile { file, .. } = change else { return None };
        (record.file(file)?.file.track_origin() == TrackOrigin::Person).then_some(file)
    })
}

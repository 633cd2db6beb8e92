//! Packaged files for the export of a task.

use std::{path::Path, sync::Arc};

use media_model::{
    Fault, FaultKind,
    asset::{AssetFile, FileRole},
    info::MediaInfo,
    step::{Adaptive, StreamingFormat},
    unit::Seconds,
};
use media_package::{
    Protection, SegmentWriter, Stream,
    manifest::{self, Rendition, SegmentUrls},
};
use media_steps::{ExportNames, MadeFile, reference};

use crate::{
    StoredFile,
    playback::{
        Playback, encryption,
        keys::{self, KeySet},
        selection,
        source::Source,
    },
};

/// The word of the step in default names.
const WORD: &str = "adaptiveDynamicStreaming";
const SEGMENT_MS: u32 = 6_000;

/// A track of one of the files.
struct Input<'a> {
    source: Arc<Source>,
    stream: Arc<Stream>,
    language: String,
    dub: Option<&'a AssetFile>,
    protection: Option<&'a Protection>,
}

/// The files that are written.
struct Export<'a> {
    format: StreamingFormat,
    names: &'a ExportNames,
    /// The name of the top manifest.
    main: String,
    folder: &'a Path,
    files: Vec<MadeFile>,
}

impl Playback {
    /// Packages the `renditions` of a step and an asset's `dubs` for an export, as new files in
    /// `folder`, with the step's encryption. The top manifest is the last, and the only one that is
    /// not a part.
    ///
    /// # Errors
    /// The parameters do not suit an export, the key server fails, or a file cannot be packaged or
    /// written.
    pub async fn export(
        &self,
        adaptive: &Adaptive,
        (renditions, dubs): (&[MadeFile], &[StoredFile]),
        names: &ExportNames,
        folder: &Path,
    ) -> Result<Vec<MadeFile>, Fault> {
        let mut members = Vec::new();
        for made in renditions {
            let file = tokio::fs::File::open(&made.path).await?;
            let bytes = file.metadata().await?.len();
            let source = Source::Local(Arc::new(file.into_std().await));
            members.push((source, bytes, &made.language, None));
        }
        for StoredFile { file, blob, .. } in dubs {
            let source = Source::Blob(self.blobs.clone(), blob.clone());
            members.push((source, file.bytes, &file.language, Some(file)));
        }

        let labels: Vec<_> =
            (0..members.len()).map(|position| format!("rendition {position}")).collect();
        let infos = renditions.iter().map(|made| made.info.as_ref());
        let infos = infos.chain(dubs.iter().map(|dub| dub.file.info.as_ref()));
        let labelled: Vec<_> = labels.iter().map(String::as_str).zip(infos).collect();
        let keys = self.export_keys(adaptive, &labelled, &names.task_id).await?;

        let ms = |seconds: Seconds| u32::try_from(seconds.duration().as_millis()).ok();
        let segment_ms = adaptive.segment_duration.and_then(ms).unwrap_or(SEGMENT_MS);
        let mut inputs = Vec::new();
        for (label, (source, bytes, given, dub)) in labels.iter().zip(members) {
            let source = Arc::new(source);
            for stream in source.streams(bytes, segment_ms).await? {
                let protection = keys.of(label, stream.track.is_video())?;
                let language = if given.is_empty() { &stream.track.language } else { given };
                let language = language.clone();
                let source = Arc::clone(&source);
                inputs.push(Input { source, stream, language, dub, protection });
            }
        }

        tokio::fs::create_dir_all(folder).await?;
        let format = adaptive.format;
        let main =
            names.main(WORD, if format == StreamingFormat::Hls { "m3u8" } else { "mpd" }, None)?;
        Export { format, names, main, folder, files: Vec::new() }.write(&inputs).await
    }

    async fn export_keys(
        &self,
        adaptive: &Adaptive,
        members: &[(&str, Option<&MediaInfo>)],
        task: &str,
    ) -> Result<KeySet, Fault> {
        let Some(encryption) = &adaptive.encryption else { return Ok(KeySet::Clear) };
        encryption::check_export(encryption, adaptive.format)
            .map_err(|error| Fault::new(FaultKind::InvalidParameter, error.within("encryption")))?;

        match &encryption.key_server {
            Some(server) => self.key_servers.fresh(encryption, server, members).await,
            None => Ok(KeySet::own(encryption, task, &self.context.access.get().secrets.current)),
        }
    }
}

impl Export<'_> {
    async fn write(mut self, inputs: &[Input<'_>]) -> Result<Vec<MadeFile>, Fault> {
        let longest_ms = inputs.iter().map(|input| input.stream.longest_segment_ms()).max();
        let mut renditions = Vec::new();
        for (position, input) in inputs.iter().enumerate() {
            renditions.push(self.write_rendition(position, input, longest_ms.unwrap_or(0)).await?);
        }
        let (media_type, text) = match self.format {
            StreamingFormat::Hls => {
                (manifest::PLAYLIST_TYPE, manifest::multivariant_playlist(&renditions, &[]))
            }
            StreamingFormat::Dash => (manifest::MPD_TYPE, manifest::mpd(&renditions, &[])),
        };
        self.add(self.main.clone(), media_type, text.into_bytes()).await?;
        self.files.last_mut().into_iter().for_each(|main| main.is_part = false);
        let mut names: Vec<_> = self.files.iter().map(|file| &file.name).collect();
        names.sort_unstable();
        if let Some([name, _]) = names.windows(2).find(|pair| pair.first() == pair.last()) {
            let cause = format_args!("the patterns give several files the name {name}");
            return Err(Fault::new(FaultKind::InvalidParameter, cause));
        }
        Ok(self.files)
    }

    async fn write_rendition<'a>(
        &mut self,
        position: usize,
        input: &'a Input<'_>,
        longest_ms: u64,
    ) -> Result<Rendition<'a>, Fault> {
        let Input { source, stream, language, dub, protection } = input;
        if protection
            .is_some_and(|protection| protection.is_clear_key && protection.key_url.is_none())
        {
            return Err(Fault::new(
                FaultKind::SourceRefused,
                "the key server names no URL for the key",
            ));
        }
        let is_hls = self.format == StreamingFormat::Hls;
        let playlist = if is_hls {
            self.names.secondary(WORD, "m3u8", Some(position))?
        } else {
            self.main.clone()
        };
        let media_type = if stream.track.is_video() { "video/mp4" } else { "audio/mp4" };
        let init = self.names.init_segment(WORD, "mp4", position)?;
        let init_url = reference(&playlist, &init);
        self.add(init, media_type, stream.init_segment(*protection)).await?;
        // Another attempt may encode other frames under the same key.
        let (salt, mut urls) = (keys::salt(&crate::api::id::random("IV"), position), Vec::new());
        let mut number = 1;
        while let Some(writer) = SegmentWriter::new(Arc::clone(stream), number) {
            let name = self.names.segment(WORD, "m4s", Some(position), u64::from(number - 1))?;
            urls.push(reference(&playlist, &name));
            self.add(name, media_type, source.segment(writer, protection.cloned(), salt).await?)
                .await?;
            number += 1;
        }
        let rendition = Rendition {
            id: position.to_string(),
            stream,
            language,
            dub: dub.and_then(selection::dub_name),
            protection: *protection,
            key_url: String::new(),
            playlist_url: reference(&self.main, &playlist),
            init_url,
            segment_urls: SegmentUrls::Listed(urls),
        };
        if is_hls {
            self.add(
                playlist,
                manifest::PLAYLIST_TYPE,
                manifest::media_playlist(&rendition, longest_ms).into_bytes(),
            )
            .await?;
        }
        Ok(rendition)
    }

    async fn add(&mut self, name: String, media_type: &str, bytes: Vec<u8>) -> Result<(), Fault> {
        let path = self.folder.join(format!("packaged{}", self.files.len()));
        tokio::fs::write(&path, bytes).await?;
        let (role, media_type) = (FileRole::Rendition, media_type.to_owned());
        self.files.push(MadeFile {
            path,
            name,
            role,
            media_type,
            is_part: true,
            ..MadeFile::default()
        });
        Ok(())
    }
}

//! The voices of Piper, which run on this node.
//!
//! A voice is a model in ONNX with its settings in JSON. The engine `voice` brings ONNX Runtime and
//! one voice, and the operator may put more into [`OWN_FOLDER`]. The models read phonemes, which
//! the system's program espeak-ng makes. It is under the GPL, and so is run and never linked.

mod phonemes;
mod settings;
mod worker;

use std::{
    fs,
    path::{Path, PathBuf},
};

use media_model::{Fault, FaultKind, language::shortest_tag};
use media_sandbox::{
    Program, Sandbox, Workspace,
    engines::{Engine, Installed, Role},
    launcher::BuiltIn,
};

use self::settings::Settings;
pub(crate) use self::worker::clip_file;
use crate::dubbing::sentences::Sentence;

/// The workers that the launcher needs for dubbing.
pub const WORKERS: &[BuiltIn] = &[BuiltIn { name: worker::NAME, work: worker::work }];

/// In the folder of models.
const OWN_FOLDER: &str = "voices";
/// espeak-ng garbles their script.
const UNREADABLE: [&str; 2] = ["zh", "ja"];

/// A voice that this node can run.
#[derive(Debug)]
pub(crate) struct Voice {
    name: String,
    /// A BCP 47 tag.
    pub(crate) language: String,
    pub(crate) sample_rate: u32,
    model: PathBuf,
    settings: PathBuf,
}

impl Voice {
    /// The voice of this name and language, as far as they are given. Of several, the operator's
    /// go first, and among those one of the language's region.
    pub(crate) fn find(
        sandbox: &Sandbox,
        language: Option<&str>,
        name: Option<&str>,
    ) -> Result<Self, Fault> {
        let missing = |cause: String| Fault::new(FaultKind::NotInstalled, cause);
        let engine = sandbox.engines().find(Engine::Voice)?;
        espeak(sandbox)?;

        let folder = sandbox.engines().folder().join(OWN_FOLDER);
        let mut models = own_models(&folder);
        models.push(engine.file(Role::Model)?.to_owned());
        let (voices, broken): (Vec<_>, Vec<_>) =
            models.into_iter().map(Self::read).partition(Result::is_ok);

        choose(voices.into_iter().flatten().collect(), language, name).map_err(|cause| {
            let broken = broken.into_iter().filter_map(Result::err).map(|it| format!("; {it}"));
            missing(cause + &broken.collect::<String>())
        })
    }

    /// Says each sentence into its [`clip_file`], and brings the progress to `done`.
    pub(crate) async fn say(
        &self,
        sentences: &[Sentence],
        workspace: &Workspace,
        done: f64,
    ) -> Result<(), Fault> {
        let lines: Vec<_> = sentences.iter().map(|sentence| sentence.text.as_str()).collect();
        tokio::fs::write(workspace.path(worker::SCRIPT_FILE), lines.join("\n")).await?;

        let sandbox = workspace.sandbox();
        let espeak = espeak(sandbox)?.canonicalize()?;
        let files = [self.model.as_path(), &self.settings, &espeak];
        let engine = sandbox.engines().find(Engine::Voice)?;
        let mut program = media_sandbox::onnx::program(worker::NAME, &engine, &files, &[]);
        program.readable.extend(files.map(Path::to_owned));
        // A program in `PREFIX/bin` has its library and its languages beside that.
        let prefix = espeak.ancestors().nth(2).into_iter();
        program.readable.extend(prefix.flat_map(|it| [it.join("lib"), it.join("share")]));

        let mut said = 0.0;
        let report = |line: &str| {
            if line == worker::SAID_LINE {
                said += 1.0;
                workspace.progress().send_replace(done * said / sentences.len() as f64);
            }
        };
        workspace.run_with_log(&program, report).await.map(drop).map_err(|fault| self.blame(fault))
    }

    /// `Err`: why the voice cannot be used.
    fn read(model: PathBuf) -> Result<Self, String> {
        let name = model.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let settings = model.with_extension("onnx.json");
        let read =
            Settings::read(&settings).map_err(|cause| format!("{name}.onnx.json: {cause}"))?;

        Ok(Self {
            name,
            language: read.language(),
            sample_rate: read.sample_rate(),
            model,
            settings,
        })
    }

    /// The sandbox blames a worker's input for an exit that it cannot explain.
    fn blame(&self, fault: Fault) -> Fault {
        let Some(cause) = fault.log.last().and_then(|it| it.strip_prefix(worker::FAILED)) else {
            return fault;
        };
        Fault::new(FaultKind::NotInstalled, format_args!("the voice {} fails: {cause}", self.name))
    }
}

/// A worker that loads the engine's library and voice, runs it once, and ends.
///
/// # Errors
/// The engine lacks a file.
pub fn self_test(engine: &Installed) -> Result<Program, Fault> {
    let files = [engine.file(Role::Model)?, engine.file(Role::Settings)?];
    Ok(media_sandbox::onnx::program(worker::NAME, engine, &files, &[]))
}

fn espeak(sandbox: &Sandbox) -> Result<PathBuf, Fault> {
    sandbox.find("espeak-ng").map_err(|fault| {
        let message = format!("{}; dubbing needs the system's package espeak-ng", fault.message);
        Fault { message, ..fault }
    })
}

/// By name. The folder need not exist.
fn own_models(folder: &Path) -> Vec<PathBuf> {
    let files = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut models: Vec<_> = files.filter(|it| it.extension() == Some("onnx".as_ref())).collect();
    models.sort();
    models
}

/// `Err`: what is missing, and how to get it.
fn choose(voices: Vec<Voice>, language: Option<&str>, name: Option<&str>) -> Result<Voice, String> {
    let primary = |tag: &str| shortest_tag(tag).split('-').next().map(str::to_lowercase);
    let wanted = language.and_then(primary);
    if let Some(wanted) = wanted.as_deref().filter(|wanted| UNREADABLE.contains(wanted)) {
        return Err(format!("the node's voices cannot read {wanted}; set media.voice.server_url"));
    }

    let known: Vec<_> = voices.iter().map(|voice| voice.name.clone()).collect();
    let fitting = voices.into_iter().filter(|voice| {
        name.is_none_or(|name| name == voice.name)
            && (wanted.is_none() || wanted == primary(&voice.language))
    });
    let has_other_region =
        |voice: &Voice| language.is_some_and(|tag| !tag.eq_ignore_ascii_case(&voice.language));

    fitting.min_by_key(has_other_region).ok_or_else(|| {
        let named = name.map(|name| format!(" {name}")).unwrap_or_default();
        let speaking = language.map(|tag| format!(" that speaks {tag}")).unwrap_or_default();
        format!(
            "the node has no voice{named}{speaking}, only {}; put one of Piper into \
             `{OWN_FOLDER}` in its folder of models, or set media.voice.server_url",
            known.join(", ")
        )
    })
}

#[cfg(test)]
mod tests {
    use super::{PathBuf, Voice, choose};

    fn chosen(language: Option<&str>, name: Option<&str>) -> String {
        let voice = |(name, language): (&str, &str)| Voice {
            name: name.into(),
            language: language.into(),
            sample_rate: 22_050,
            model: PathBuf::new(),
            settings: PathBuf::new(),
        };
        let voices = [("eva", "de-DE"), ("cori", "en-GB"), ("linda", "en-US")].map(voice);
        choose(voices.into(), language, name).map_or_else(|cause| cause, |voice| voice.name)
    }

    #[test]
    fn a_voice_is_chosen_by_its_name_and_never_reads_another_language() {
        assert_eq!(
            ["ger", "en", "en-us"].map(|it| chosen(Some(it), None)),
            ["eva", "cori", "linda"]
        );
        assert_eq!(chosen(None, Some("linda")), "linda");

        let refusal = "the node has no voice linda that speaks de, only eva, cori, linda; put";
        assert!(chosen(Some("de"), Some("linda")).starts_with(refusal));
        assert!(chosen(Some("zh-Hans"), None).ends_with("read zh; set media.voice.server_url"));
    }
}

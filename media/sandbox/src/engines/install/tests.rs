use std::{
    fs,
    io::{Cursor, Write as _},
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering},
};

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::engines::{
    Catalog, Engine, Engines, Error, Event, Installer, ModelChoice, Role, Sources, files,
};

const PLATFORM: &str = "linux-test";

/// A folder of downloads with one package and one model, and an empty folder of models.
struct Machine {
    root: TempDir,
    catalog: Catalog,
}

impl Machine {
    fn new() -> Self {
        let root = tempfile::tempdir().unwrap();
        fs::create_dir(root.path().join("from")).unwrap();
        let catalog = publish(&root.path().join("from"), "first");
        Self { root, catalog }
    }

    fn path(&self, path: &str) -> PathBuf {
        self.root.path().join(path)
    }

    fn engines(&self) -> Engines {
        Engines::new(&self.path("models"))
    }

    async fn installer(&self) -> Installer<'_> {
        Installer::open(&self.catalog, PLATFORM, self.engines(), &|_| {}).await.unwrap()
    }

    /// Tells whether anything was to be done.
    async fn install(&self, choice: ModelChoice) -> Result<bool, Error> {
        let installer = self.installer().await;
        let sources = Sources { folders: vec![self.path("from")], ..Sources::default() };
        let staged = installer.stage(Engine::Language, &choice, &sources).await?;
        staged.map(|staged| installer.commit(&staged)).transpose().map(|done| done.is_some())
    }

    /// The content of the installed program and model.
    fn contents(&self) -> [String; 2] {
        let installed = self.engines().find(Engine::Language).unwrap();
        let paths = [&installed.runtime, installed.file(Role::Model).unwrap()];
        paths.map(|path| fs::read_to_string(path).unwrap())
    }
}

fn publish(folder: &Path, program: &str) -> Catalog {
    let pin = |name: &str, content: &[u8]| {
        fs::write(folder.join(name), content).unwrap();
        let sha256 = files::sha256(&folder.join(name)).unwrap();
        json!({ "name": name, "origin": "hub", "path": name, "bytes": content.len(),
            "sha256": sha256, "license": "MIT" })
    };
    let mut package: Value = pin("tool-1.0.conda", &package(program));
    package["files"] = json!({ "bin/tool-1.0": "bin/tool" });
    package["unpacked_bytes"] = json!(program.len());

    let runtime = json!({ "path": "bin/tool", "packages": [package] });
    let files = json!({ "model": pin("small.gguf", b"GGUF small") });
    let model = json!({ "name": "small", "credit": "Ada", "files": files });
    Catalog {
        runtimes: serde_json::from_value(json!({ PLATFORM: { "language": runtime } })).unwrap(),
        models: serde_json::from_value(json!({ "language": [model] })).unwrap(),
    }
}

/// Beside the program it has a header, a link out of the folder, and a path out of it.
fn package(program: &str) -> Vec<u8> {
    let contents = [
        ("bin", None),
        ("bin/tool-1.0", Some(program)),
        ("include/tool.h", Some("int")),
        ("info/licenses/NOTICE", Some("By Ada.")),
        ("../../../../escaped", Some("x")),
    ];
    let info = [("info/licenses/LICENSE", Some("Do as you like."))];

    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, entries) in [("pkg-tool.tar.zst", &contents[..]), ("info-tool.tar.zst", &info)] {
        let mut tar = tar::Builder::new(Vec::new());
        for (path, content) in entries {
            let mut header = tar::Header::new_gnu();
            header.as_old_mut().name[..path.len()].copy_from_slice(path.as_bytes());
            if content.is_none() {
                header.set_entry_type(tar::EntryType::Symlink);
                header.set_link_name("../../..").unwrap();
            }
            let content = content.unwrap_or_default();
            header.set_size(content.len() as u64);
            header.set_cksum();
            tar.append(&header, content.as_bytes()).unwrap();
        }
        zip.start_file(name, zip::write::SimpleFileOptions::default()).unwrap();
        zip.write_all(&zstd::encode_all(&tar.into_inner().unwrap()[..], 1).unwrap()).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

#[tokio::test]
async fn only_the_listed_files_and_the_licences_are_installed_and_only_once() {
    let machine = Machine::new();
    assert!(machine.engines().find(Engine::Language).is_err());

    assert!(machine.install(ModelChoice::Unchanged).await.unwrap());
    assert!(!machine.install(ModelChoice::Unchanged).await.unwrap());

    let mut written = files::walk(machine.root.path()).unwrap();
    written.retain(|path| !path.starts_with(machine.path("from")));
    written.sort();
    let expected = [
        "bin/tool",
        "engine.json",
        "licenses/model.txt",
        "licenses/tool-1.0.txt",
        "models/small.gguf",
    ];
    assert_eq!(written, expected.map(|path| machine.path("models/language").join(path)));
    let licenses = fs::read_to_string(&written[3]).unwrap();
    assert!(licenses.contains("By Ada.") && licenses.ends_with("Do as you like."), "{licenses}");
}

#[tokio::test]
async fn a_damaged_file_is_found_and_installed_again() {
    let machine = Machine::new();
    machine.install(ModelChoice::Unchanged).await.unwrap();
    let model = machine.path("models/language/models/small.gguf");
    fs::write(&model, "GGUF smell").unwrap();

    assert_eq!(machine.engines().damaged_files(Engine::Language).await.unwrap(), [model]);
    assert!(machine.install(ModelChoice::Unchanged).await.unwrap());
    assert_eq!(machine.contents(), ["first", "GGUF small"]);
}

#[tokio::test]
async fn a_failed_upgrade_leaves_the_engine_and_a_good_one_needs_no_model() {
    let mut machine = Machine::new();
    machine.install(ModelChoice::Unchanged).await.unwrap();
    machine.catalog = publish(&machine.path("from"), "second");
    fs::write(machine.path("from/tool-1.0.conda"), package("forged")).unwrap();

    let failed = machine.install(ModelChoice::Unchanged).await;
    assert!(matches!(failed, Err(Error::Checksum(_))), "{failed:?}");
    assert_eq!(machine.contents(), ["first", "GGUF small"]);

    publish(&machine.path("from"), "second");
    fs::remove_file(machine.path("from/small.gguf")).unwrap();
    machine.install(ModelChoice::Unchanged).await.unwrap();
    assert_eq!(machine.contents(), ["second", "GGUF small"]);
}

#[tokio::test]
async fn the_operators_own_model_outlives_an_upgrade_until_another_is_named() {
    let mut machine = Machine::new();
    let own = || ModelChoice::File(machine.root.path().join("own.gguf"));
    fs::write(machine.path("own.gguf"), "<html>").unwrap();
    assert!(matches!(machine.install(own()).await, Err(Error::Content { .. })));

    for content in ["GGUF one", "GGUF two"] {
        fs::write(machine.path("own.gguf"), content).unwrap();
        assert!(machine.install(own()).await.unwrap());
    }
    assert!(!machine.install(own()).await.unwrap());

    machine.catalog = publish(&machine.path("from"), "second");
    machine.install(ModelChoice::Unchanged).await.unwrap();
    assert_eq!(machine.contents(), ["second", "GGUF two"]);

    machine.install(ModelChoice::Named("small".into())).await.unwrap();
    assert_eq!(machine.contents(), ["second", "GGUF small"]);
}

#[tokio::test]
async fn a_manifest_brings_no_file_from_outside_its_folder() {
    let machine = Machine::new();
    let outside = machine.path("outside.gguf");
    fs::write(&outside, "GGUF outside").unwrap();
    let manifest = json!({ "has_own_model": true, "files": { "model": outside } }).to_string();
    files::write(&machine.path("models/language/engine.json"), manifest.as_bytes(), 0o644).unwrap();

    machine.install(ModelChoice::Unchanged).await.unwrap();
    assert_eq!(machine.contents(), ["first", "GGUF small"]);
}

#[tokio::test]
async fn only_a_file_of_whisper_that_can_be_downloaded_is_removed_with_the_engine() {
    let machine = Machine::new();
    let weights = machine.engines().speech_weights("some");

    for is_own in [true, false] {
        let manifest = json!({ "model": "some", "has_own_model": is_own }).to_string();
        files::write(&machine.path("models/speech/engine.json"), manifest.as_bytes(), 0o644)
            .unwrap();
        fs::write(&weights, "lmgg").unwrap();

        assert!(machine.installer().await.remove(Engine::Speech).unwrap());
        assert_eq!(weights.exists(), is_own);
    }
}

#[tokio::test]
async fn a_folder_of_the_operator_with_an_engines_name_is_neither_replaced_nor_removed() {
    let machine = Machine::new();
    let notes = machine.path("models/language/notes.txt");
    files::write(&notes, &b"mine"[..], 0o644).unwrap();

    assert!(machine.install(ModelChoice::Unchanged).await.is_err());
    assert!(!machine.installer().await.remove(Engine::Language).unwrap());
    assert!(notes.exists());
}

#[tokio::test]
async fn a_second_installer_waits_for_the_first_and_a_removal_leaves_nothing() {
    let machine = Machine::new();
    machine.install(ModelChoice::Unchanged).await.unwrap();
    let first = machine.installer().await;

    let has_waited = AtomicBool::new(false);
    let report =
        |event: Event<'_>| has_waited.store(matches!(event, Event::Waiting), Ordering::Relaxed);
    let second = Installer::open(&machine.catalog, PLATFORM, machine.engines(), &report);
    let (second, ()) = tokio::join!(biased; second, async { drop(first) });
    assert!(has_waited.load(Ordering::Relaxed));

    assert!(second.unwrap().remove(Engine::Language).unwrap());
    assert_eq!(fs::read_dir(machine.path("models")).unwrap().count(), 0);
}

//! The first configuration: `stoa init`, and the first start of `stoa serve --init`.

use std::{
    collections::BTreeMap,
    fs::{File, Permissions},
    io::{ErrorKind, Write as _},
    net::IpAddr,
    os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _},
    path::{Path, PathBuf},
};

use anyhow::{Context as _, anyhow, ensure};
use cluster_admin::say;
use toml::Value;

use crate::config::{
    Config, Domain, Flags,
    files::{self, LOCAL_FILE},
    livekit::Translation,
};

const KEY_NAME: &str = "backend";
const OWNER_ONLY: u32 = 0o600;
const WITH_GROUP: u32 = 0o640;
const PUBLIC: u32 = 0o644;

const HEADER: &str = "\
# Stoa's configuration. `stoa check` validates it, and docs/reference/keys.md in the manual has all keys.
# A key without a section must stand above the first section.
";
const DOMAIN_EXAMPLE: &str = "
# The server's name, for HTTPS with a certificate from Let's Encrypt. Ports 80 and 443 must be open.
# domain = \"meet.example.org\"
";
/// What stands above these keys.
const COMMENTS: [(&str, &str); 6] = [
    ("domain", "The node gets a certificate for this name. Ports 80 and 443 must be open."),
    ("library.recordings.exported", "A recording that goes to a bucket is kept only there."),
    ("rtc.advertise_loopback", "For a browser on this machine, until domain or node_ips is set."),
    ("rtc.node_ips", "The public address to which clients send media."),
    ("rtc.shards", "Each media thread has a UDP port. With 0 there is one for each core, up to 8."),
    ("rtc.stun_servers", "The node asks these for its public address when it starts."),
];

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The file to write. It must not exist.
    #[arg(long, value_name = "FILE", default_value = LOCAL_FILE)]
    out: PathBuf,
    /// The server's name, for HTTPS.
    #[arg(long, value_name = "NAME", env = "STOA_DOMAIN")]
    domain: Option<String>,
    /// The address to which clients send media, if it is neither the machine's nor the domain's.
    #[arg(long, value_name = "IP", env = "STOA_PUBLIC_IP")]
    public_ip: Option<String>,
    /// Directory of the node's files [default: ./stoa-data].
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Keep the API keys in this file instead, which is made if it does not exist.
    #[arg(long, value_name = "FILE")]
    keys_file: Option<PathBuf>,
    /// Take the settings and API keys of this livekit.yaml, and say what has no counterpart.
    #[arg(long, value_name = "FILE")]
    from: Option<PathBuf>,
}

/// A configuration file before it is written.
#[derive(Default)]
struct Draft {
    keys: BTreeMap<String, String>,
    settings: BTreeMap<&'static str, Value>,
}

impl Args {
    pub(crate) fn run(&self) -> anyhow::Result<()> {
        ensure!(
            !self.out.exists(),
            "{} exists already; edit it, or pass --out",
            self.out.display()
        );
        let Translation { keys, settings, mut left_out } = match &self.from {
            Some(file) => Translation::of(&files::read("--from", file)?)
                .with_context(|| format!("reading {}", file.display()))?,
            None => Translation::default(),
        };
        let mut draft = Draft { keys, settings };
        self.add_flags(&mut draft)?;
        if draft.keys.is_empty() && !draft.settings.contains_key("keys_file") {
            draft.add_new_key();
            if self.from.is_some() {
                left_out.push("The file has no API key, so a new one is made. Add those of LIVEKIT_KEYS to [keys].".to_owned());
            }
        }

        if let Some(file) = &self.keys_file {
            let names_its_own = draft.settings.contains_key("keys_file");
            ensure!(
                !names_its_own,
                "the livekit.yaml names its own key_file; leave out --keys-file"
            );
            let keys = std::mem::take(&mut draft.keys);
            // The keys of a livekit.yaml must not be dropped.
            if !file.exists() || self.from.is_some() {
                write_new(file, &keys_section(&keys), WITH_GROUP)?;
            }
            draft.settings.insert("keys_file", path_value(file)?);
        }
        let has_secrets = !draft.keys.is_empty() || self.from.is_some();
        write_new(&self.out, &draft.text(), if has_secrets { OWNER_ONLY } else { PUBLIC })?;

        for sentence in left_out {
            writeln!(std::io::stderr(), "{sentence}")?;
        }
        let out = self.out.display();
        if self.from.is_some() {
            let checked = Config::load(Some(&self.out), Flags::default());
            checked.with_context(|| format!("{out} is written, but needs a correction"))?;
        }
        say(&format!("Wrote {out}. Start the node with: stoa serve --config {out}"))
    }

    fn add_flags(&self, draft: &mut Draft) -> anyhow::Result<()> {
        // A template may leave a variable empty.
        let given = |text: &Option<String>| text.clone().filter(|text| !text.trim().is_empty());
        if let Some(text) = given(&self.domain) {
            let domain: Domain =
                text.parse().map_err(|cause| anyhow!("--domain (STOA_DOMAIN) {cause}"))?;
            draft.settings.insert("domain", domain.as_str().into());
        }
        if let Some(text) = given(&self.public_ip) {
            let address = |ip: &str| ip.trim().parse().ok().map(|ip: IpAddr| ip.to_string());
            let addresses: Option<Vec<String>> = text.split(',').map(address).collect();
            let wrong = "--public-ip (STOA_PUBLIC_IP) must be an IP address such as 192.0.2.11";
            draft.settings.insert("rtc.node_ips", addresses.context(wrong)?.into());
        }
        if let Some(data) = &self.data {
            draft.settings.insert("data", path_value(data)?);
        }
        Ok(())
    }
}

/// The file for `stoa serve --init`, which is written if the node is new.
pub(crate) fn first_start(
    named: Option<PathBuf>,
    flags: &Flags,
) -> anyhow::Result<Option<PathBuf>> {
    if named.as_ref().is_some_and(|file| !file.as_os_str().is_empty()) {
        return Ok(named);
    }
    let file = Path::new(LOCAL_FILE);
    // Beside the package's file, the commands would sign with another key.
    if files::usual_file().is_some_and(Path::is_absolute) {
        return Ok(None);
    }
    if file.exists() {
        return Ok(Some(file.to_owned()));
    }

    let config = Config::read(None, flags.clone())?;
    if crate::log::directory(&config.data).exists() || config.cluster.names_others() {
        let remedy = "put its stoa.toml back, or set STOA_KEYS. Data of --dev needs --dev";
        ensure!(
            !config.keys.is_empty(),
            "no API key is configured, and the node's data or cluster needs the earlier one: {remedy}"
        );
        return Ok(None);
    }

    // The commands beside the node read these too.
    let settings = [("rtc.shards", 1.into()), ("rtc.advertise_loopback", true.into())];
    let mut draft = Draft { settings: settings.into(), ..Draft::default() };
    // The key of development mode is gone at the first start without it.
    if config.keys.len() == usize::from(config.dev) {
        // In a container, only the volume of the data may last.
        let here = std::env::current_dir()?;
        let is_beside_data =
            std::path::absolute(&config.data)?.starts_with(&here) && !config.data.starts_with("..");
        ensure!(
            is_beside_data,
            "--init keeps the key in ./stoa.toml, so run it in the folder {}",
            config.data.display()
        );
        draft.add_new_key();
    }
    write_new(file, &draft.text(), OWNER_ONLY)?;
    Ok(Some(file.to_owned()))
}

/// Gives a single node what a container needs, whichever file it reads: its ports are published one
/// by one, its calls have nowhere to move, and `docker stop` kills after ten seconds.
pub(crate) fn add_container_defaults(file: Option<&Path>, flags: &mut Flags) {
    // A wrong file is reported when it is loaded.
    if Config::read(file, flags.clone()).is_ok_and(|config| config.cluster.lacks_peers()) {
        let rtc = serde_json::json!({ "shards": 1, "advertise_loopback": true });
        flags.defaults.extend([("drain_s".to_owned(), 0.into()), ("rtc".to_owned(), rtc)]);
    }
}

impl Draft {
    fn add_new_key(&mut self) {
        self.keys.insert(KEY_NAME.to_owned(), hex::encode(rand::random::<[u8; 32]>()));
    }

    fn text(&self) -> String {
        // The last section is never `[keys]`, where an appended setting would become an API key.
        let level = Value::from("info");
        let mut settings: BTreeMap<&str, &Value> = [("log.level", &level)].into();
        settings.extend(self.settings.iter().map(|(key, value)| (*key, value)));

        let mut sections: BTreeMap<&str, String> = BTreeMap::new();
        for (key, value) in settings {
            let (section, name) = key.rsplit_once('.').unwrap_or(("", key));
            let comment = COMMENTS.iter().find(|(commented, _)| *commented == key);
            let comment = comment.map(|(_, text)| format!("# {text}\n")).unwrap_or_default();
            sections.entry(section).or_default().push_str(&format!("{comment}{name} = {value}\n"));
        }

        let mut text = HEADER.to_owned();
        text.extend(sections.remove("").map(|top| format!("\n{top}")));
        text.extend((!self.settings.contains_key("domain")).then_some(DOMAIN_EXAMPLE));
        text.extend((!self.keys.is_empty()).then(|| format!("\n{}", keys_section(&self.keys))));
        text.extend(sections.iter().map(|(section, lines)| format!("\n[{section}]\n{lines}")));
        text
    }
}

fn keys_section(keys: &BTreeMap<String, String>) -> String {
    let table: toml::Table =
        keys.iter().map(|(name, secret)| (name.clone(), secret.as_str().into())).collect();
    format!(
        "# API keys, as NAME = \"SECRET\": the same on every node of a cluster.\n[keys]\n{table}"
    )
}

/// An absolute path, because the node may start elsewhere.
fn path_value(path: &Path) -> anyhow::Result<Value> {
    let path = std::path::absolute(path)?;
    Ok(path.to_str().with_context(|| format!("{} is not UTF-8", path.display()))?.into())
}

/// A key that is lost in a crash would lock its data, so the file is synced.
fn write_new(path: &Path, text: &str, mode: u32) -> anyhow::Result<()> {
    let write = || {
        let mut file = File::options().write(true).create_new(true).mode(mode).open(path)?;
        // The program's umask is stricter.
        file.set_permissions(Permissions::from_mode(mode))?;
        file.write_all(text.as_bytes())?;
        file.sync_all()
    };
    write().map_err(|error| {
        let user = rustix::process::getuid().as_raw();
        let remedy = match error.kind() {
            ErrorKind::PermissionDenied => format!("; its folder must belong to user {user}"),
            ErrorKind::ReadOnlyFilesystem => "; a container needs a volume there".to_owned(),
            _ => String::new(),
        };
        let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
        anyhow!("writing {}: {error}{remedy}", path.display())
    })
}

//! `stoa token`: access tokens for users and scripts.

use std::{collections::BTreeMap, io::Write as _, path::PathBuf};

use anyhow::{Context as _, bail};
use clap::Args as ClapArgs;
use cluster_admin::Client;
use cluster_http::Clock;
use platform_auth::{Token, VideoGrant};

use crate::{cli::reached_here, clock::log_time, config::Config};

/// What the token says.
#[derive(Debug, ClapArgs)]
pub(crate) struct Args {
    /// The identity that the token is issued to.
    #[arg(long)]
    identity: String,
    /// The room that the token is valid for.
    #[arg(long)]
    room: Option<String>,
    /// Display name.
    #[arg(long)]
    name: Option<String>,
    /// Rights, separated by commas: join, create, list, admin, record, hidden, update-metadata,
    /// no-publish, no-subscribe, no-data; nodes (cluster and backup; with admin and no room:
    /// every room), chat (accounts and groups as a back end), library-read, library-write,
    /// library (all of the media library), sip (trunks, rules and telephone calls).
    #[arg(long, value_delimiter = ',', default_value = "join")]
    grants: Vec<String>,
    /// Seconds until the token expires.
    #[arg(long, default_value_t = 6 * 3600)]
    valid_for: u64,
    /// The API key to sign with [default: the one in `STOA_KEYS`, or else the first that may sign
    /// these rights].
    #[arg(long)]
    key: Option<String>,
    /// Use the development key.
    #[arg(long)]
    dev: bool,
    /// Configuration file with the keys.
    #[arg(long, env = "STOA_CONFIG")]
    config: Option<PathBuf>,
}

/// Prints the token on standard output.
///
/// # Errors
/// No key is configured, a right is unknown, or the key may not sign it.
pub(crate) async fn print(args: &Args) -> anyhow::Result<()> {
    let config = Config::for_command(args.config.as_deref(), args.dev)?;
    let keys = config.key_settings().keys();
    let token = Token {
        sub: args.identity.clone(),
        name: args.name.clone(),
        exp: Some(log_time().as_secs() + args.valid_for),
        video: Some(grants(&args.grants, args.room.clone())?),
        other: claims(&args.grants),
        ..Token::default()
    };
    if let Some(key) = args.key.as_deref().filter(|key| !keys.contains(key)) {
        bail!(
            "no such API key is configured; if the cluster stores it, give its secret as STOA_KEYS=\"{key}: SECRET\""
        );
    }
    let key = signing_key(&config, args.key.as_deref(), &token).await?;
    let signed = keys.sign(Some(&key), &token).context("signing the token")?;
    writeln!(std::io::stdout(), "{signed}")?;
    if args.room.is_none() && args.grants == ["join"] {
        writeln!(std::io::stderr(), "Without --room, this token joins no call.")?;
    }
    Ok(())
}

/// The `named` key, or else the first that may sign `token` and that this machine's node accepts.
/// Only the cluster knows that a key of the files was rotated or revoked.
///
/// # Errors
/// No key may sign the token.
pub(crate) async fn signing_key(
    config: &Config,
    named: Option<&str>,
    token: &Token,
) -> anyhow::Result<String> {
    let named = named.or_else(|| config.chosen_key(token));
    let url = reached_here(config.http()).to_string();
    let mut keys = config.key_settings().keys();
    let node = Client { url, keys: keys.clone(), clock: Clock::new(log_time) };
    loop {
        let signed = keys.sign(named, token).context("signing the token")?;
        // The key of an application may not name every room.
        let key = keys.verify(&signed, log_time().as_secs())?.key;
        // Without a file, nothing says that the keys are those of a node on this machine.
        if config.source.file.is_none()
            || node.is_key_known_at(&node.url, Some(&key)).await != Some(false)
        {
            return Ok(key);
        }

        match keys.without_signer_of(token).filter(|_| named.is_none()) {
            Some(others) => keys = others,
            // No error, because the key may be new, and wait for a reload.
            None => {
                writeln!(
                    std::io::stderr(),
                    "The node refuses the API key {key:?}, and so this token. If the key was rotated or revoked, give a valid one as STOA_KEYS=\"KEY: SECRET\"."
                )?;
                return Ok(key);
            }
        }
    }
}

/// Rights beside rooms, and the claims that give them, with their value unless that is `true`.
const CLAIMS: &[(&str, &str, Option<&str>)] = &[
    ("nodes", "nodeAdmin", None),
    ("chat", "imAdmin", None),
    ("library-read", "library", Some("read")),
    ("library-write", "library", Some("write")),
    ("library", "library", Some("admin")),
];

fn claims(names: &[String]) -> BTreeMap<String, serde_json::Value> {
    let wanted = CLAIMS.iter().filter(|(name, ..)| names.iter().any(|named| named == name));
    let json = |value: Option<&str>| value.map_or(serde_json::Value::Bool(true), Into::into);
    let sip = names.iter().any(|name| name == "sip");
    let sip = sip.then(|| ("sip".to_owned(), serde_json::json!({ "admin": true, "call": true })));
    wanted.map(|(_, claim, value)| ((*claim).to_owned(), json(*value))).chain(sip).collect()
}

fn grants(names: &[String], room: Option<String>) -> anyhow::Result<VideoGrant> {
    let mut grant = VideoGrant { room, ..VideoGrant::default() };
    for name in names {
        match name.as_str() {
            "join" => grant.room_join = Some(true),
            "create" => grant.room_create = Some(true),
            "list" => grant.room_list = Some(true),
            "admin" => grant.room_admin = Some(true),
            "record" => grant.room_record = Some(true),
            "hidden" => grant.hidden = Some(true),
            "update-metadata" => grant.can_update_own_metadata = Some(true),
            "no-publish" => grant.can_publish = Some(false),
            "no-subscribe" => grant.can_subscribe = Some(false),
            "no-data" => grant.can_publish_data = Some(false),
            "sip" => {}
            name if CLAIMS.iter().any(|(known, ..)| *known == name) => {}
            other => bail!("unknown right {other:?}; see stoa token --help"),
        }
    }
    Ok(grant)
}

#[cfg(test)]
mod tests {
    use super::{claims, grants};

    #[test]
    fn rights_are_named_one_by_one_and_an_unknown_one_is_refused() {
        let named = ["join".to_owned(), "no-publish".to_owned()];
        let grant = grants(&named, Some("r".to_owned())).unwrap();
        assert_eq!((grant.room_join, grant.can_publish), (Some(true), Some(false)));
        assert!(grants(&["fly".to_owned()], None).is_err());
        let named = ["nodes".to_owned(), "chat".to_owned()];
        assert!(grants(&named, None).is_ok());
        let named = claims(&named);
        assert_eq!(named.keys().collect::<Vec<_>>(), ["imAdmin", "nodeAdmin"]);
    }
}

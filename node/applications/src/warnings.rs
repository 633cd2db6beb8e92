//! What operators should know about keys and applications, as sentences. Pure.

use std::collections::{BTreeMap, BTreeSet};

use proto::id::NodeId;
use state_machine::State;

use crate::{
    files::{self, KeyFiles},
    kept::{self, KeptSetting, SealingSecret},
    keyring::Keyring,
    vault::MasterKey,
};

/// Of the applications that the files and the cluster see differently. `conflicts` has the causes
/// for those that cannot be registered.
pub(crate) fn of_applications(
    files: &KeyFiles,
    conflicts: &BTreeMap<String, String>,
    state: &State,
    keyring: &Keyring,
) -> Vec<String> {
    let mut warnings = Vec::new();
    for name in files.sections.keys() {
        let warning = match state.applications.get(name) {
            None => {
                let cause = match conflicts.get(name) {
                    Some(conflict) => format!("{conflict}. Then reload"),
                    None => "this node is not in step with a leader yet".to_owned(),
                };
                format!("is pending, and its keys are refused: {cause}.")
            }
            Some(known) if known.administration.state.is_final() => {
                format!("was deleted. Remove [applications.{name}] and its keys, and reload.")
            }
            Some(known) if known.administration.is_stored => format!(
                "is stored in the cluster, so the limits in [applications.{name}] are ignored. Remove that section, and reload."
            ),
            Some(known) if known.terms.is_removed => format!(
                "counts as removed, because the leader lacks its section. Give [applications.{name}] to all nodes or to none, and reload them."
            ),
            Some(_) => continue,
        };
        warnings.push(format!("The application {name} {warning}"));
    }

    let is_unknown = |name: &&String| {
        !files.sections.contains_key(*name) && state.applications.get(name).is_none()
    };
    warnings.extend(files.of_callbacks.iter().filter(is_unknown).map(|name| {
        format!("A callback names the application {name}, which does not exist. Correct the name, or make the application.")
    }));

    let stored_urls: usize = keyring.webhook_urls().iter().map(|(_, urls)| urls.len()).sum();
    if let Some(excess) = stored_urls.checked_sub(files.spare_webhooks).filter(|excess| *excess > 0)
    {
        warnings.push(format!(
            "The cluster has {excess} webhook addresses too many, so the last applications get no events. Remove some."
        ));
    }
    warnings
}

/// Of the keys in the files that do not work as they are written.
pub(crate) fn of_keys(files: &KeyFiles, state: &State, master: Option<&MasterKey>) -> Vec<String> {
    let mut warnings = Vec::new();
    for key in files.keys.names() {
        let former = files::former_owner(state, &key).filter(|former| {
            files.keys.application_of(&key).is_none() && !former.administration.is_stored
        });
        let warning = match (state.api_keys.get(&key), former) {
            (Some(stored), _) if stored.secrets.is_none() => {
                "is revoked, and its name works no more. Remove it from the files, but keep its secret for restoring earlier backups.".to_owned()
            }
            (Some(stored), _) if files.rival_owner(stored).is_some() => {
                "is refused: a section lists it, and the cluster stores it for another owner. Revoke it, and make a new key.".to_owned()
            }
            (Some(stored), _) => match files::open(stored, master) {
                Some(opened) if Some(&opened.current) != files.keys.secret(&key).as_ref() => {
                    "has another secret in the cluster, so its line is ignored, and commands may sign with it in vain. Remove it from the files, but keep its secret for restoring earlier backups.".to_owned()
                }
                Some(_) | None => continue,
            },
            (None, Some(former)) => format!(
                "stays confined to the application {0}. List it in [applications.{0}], or remove it from the keys.",
                former.name
            ),
            (None, None) => continue,
        };
        warnings.push(format!("The API key {key} {warning}"));
    }
    warnings
}

/// Of a key that has no rights because it stands beside applications, and nothing says whose it is.
pub(crate) fn of_undeclared_key(key: &str) -> String {
    format!(
        "The API key {key} has no rights beside applications until it is declared. List it in its application's keys, or give it all rights with {key} = [\"all\"] below [key_grants]."
    )
}

/// Of the secrets that have changed. `kept` has all that this node knows, and the cluster stores
/// those that are not `unsaved`.
pub(crate) fn of_secrets(
    files: &KeyFiles,
    kept: &[KeptSetting],
    unsaved: &[KeptSetting],
) -> Vec<String> {
    let mut warnings = Vec::new();
    for setting in unsaved.iter().filter(|setting| !files.sealing_secrets.contains(setting)) {
        if let KeptSetting::Secret(section, _) = setting {
            warnings.push(format!(
                "The earlier {} is only in this node's memory, and stored data may need it. Raise the feature level before you restart the node.",
                section.key()
            ));
        }
    }

    let configured = kept::secrets_of(&files.sealing_secrets, SealingSecret::Sms).next();
    if configured.is_some() && configured != kept::secrets_of(kept, SealingSecret::Sms).next() {
        warnings.push(
            "sms.secret has changed, but the cluster goes on with the one that its phone numbers are stored under. Set the earlier one again.".to_owned(),
        );
    }
    warnings
}

/// Of the keys that have left the files, and whose things wait for their return or revocation.
pub(crate) fn of_withdrawn_keys(files: &KeyFiles, state: &State) -> Vec<String> {
    let changed = files.changed_withdrawn_keys(state);
    let warning = |key: &String| {
        if changed.contains(key) {
            return format!(
                "The API key {key} is refused, because it had another secret or other grants when it left the files. Put it back as it was, or give the new key another name."
            );
        }
        format!(
            "The API key {key} has left the files, so its logins and links are refused, and its ingresses, pulls and targets are paused. Put it back to resume them, or delete them with `stoa key revoke {key}`."
        )
    };
    state.withdrawn_keys.with_things().map(warning).collect()
}

/// Of the first key on which the files of the `members` disagree.
pub(crate) fn of_differing_files(state: &State, members: &BTreeSet<NodeId>) -> Option<String> {
    let reports =
        Vec::from_iter(state.api_keys.nodes().iter().filter(|(id, _)| members.contains(id)));
    for (one, report) in &reports {
        let is_of_files = |(key, _): &(&String, _)| state.api_keys.get(key).is_none();
        for (key, fingerprint) in report.keys.iter().filter(is_of_files) {
            let differs = |(_, other): &&(_, &state_machine::api_key_table::NodeKeys)| {
                other.keys.get(key) != Some(fingerprint)
            };
            let Some((other, of_other)) = reports.iter().find(differs) else { continue };
            let (one, other) = (one.0, other.0);
            return Some(if of_other.keys.contains_key(key) {
                format!(
                    "The API key {key} has another secret or other grants at node {one} than at node {other}"
                )
            } else {
                format!("Node {one} accepts the API key {key}, and node {other} does not")
            });
        }
    }
    None
}

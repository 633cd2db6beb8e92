//! What the cluster knows of its locations, as the command uses it.
//!
//! An unmounted volume looks like a place that has never had a backup. Only the cluster can tell
//! them apart, so it remembers each location by its *name* and its *host*: the same path may be
//! another folder on another machine. A folder that has the backups of another host is shared, and
//! is then known by its name alone.

use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use reqwest::{Method, Url};

use super::{
    catalog::{Catalog, ROWS},
    location::{Location, is_url},
    position::Position,
    warn,
};
use crate::{
    client::{ANSWER_WITHIN, Client},
    model::{
        Status,
        locations::{KnownLocation, KnownLocations, LocationReport, PATH},
    },
    output::say,
};

/// A location as it is reported to the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Place {
    name: String,
    host: Option<String>,
    /// The host under which the cluster knows it, if that is another.
    former_host: Option<String>,
}

impl Place {
    pub(super) fn of(location: &Location) -> anyhow::Result<Self> {
        Ok(Self { name: name_of(location)?, host: host_of(location), former_host: None })
    }

    /// Refuses a known location that has no backups. It writes nothing, not even the folder.
    pub(super) async fn refuse_if_emptied(
        &self,
        target: &Client,
        location: &Location,
    ) -> anyhow::Result<()> {
        let known = known(target).await?;
        let Some(own) = self.find(&known, &[]) else { return Ok(()) };
        if location.list(ROWS).await?.is_empty() {
            let question = match location {
                Location::Folder(_) => "Is its volume mounted?",
                Location::Bucket(_) => "Was the bucket emptied?",
            };
            bail!(
                "{} has no backups, although this cluster stored one there at {}. {question} To begin a new location there, run the command once with --new-location",
                self.name,
                own.last_time()
            );
        }
        Ok(())
    }

    /// Finds out which of the known locations this is, and warns of a surprise. It needs the lock.
    pub(super) async fn identify(self, target: &Client, catalog: &Catalog) -> anyhow::Result<Self> {
        let known = known(target).await?;
        let manifests = catalog.backups.iter().filter_map(|backup| backup.sound_manifest());
        let present: Vec<&Position> = manifests.map(|manifest| &manifest.position).collect();

        let Some(own) = self.find(&known, &present) else {
            if let Some(usual) = known.iter().max_by_key(|other| other.last_backup.at)
                && catalog.backups.is_empty()
            {
                warn(&format!("{} is a new location; the last backup went to {usual}", self.name));
            }
            return Ok(self);
        };

        // Only a warning, because disks may take turns.
        if !present.is_empty()
            && !present.iter().any(|backup| backup.index >= own.last_backup.index)
        {
            warn(&format!(
                "{} lacks the backup that this cluster stored there at {}. Is the right volume mounted?",
                self.name,
                own.last_time()
            ));
        }
        Ok(self.known_as(own))
    }

    /// Tells the cluster of a good backup here.
    pub(super) async fn record(
        &self,
        target: &Client,
        backup: &Position,
        has_retention: bool,
    ) -> anyhow::Result<()> {
        let Self { name, host, former_host } = self.clone();
        let (cluster, index) = (backup.cluster.clone().unwrap_or_default(), backup.index);
        let sum = backup.sum.clone();
        let failed = false;
        send(
            target,
            &LocationReport { cluster, index, sum, name, host, former_host, has_retention, failed },
        )
        .await
    }

    /// This host's location of the name; or else a shared one, or one whose last backup is among
    /// those `present` here.
    fn find<'k>(
        &self,
        known: &'k [KnownLocation],
        present: &[&Position],
    ) -> Option<&'k KnownLocation> {
        let namesakes = || known.iter().filter(|other| other.name == self.name);
        let is_here = |other: &KnownLocation| {
            present
                .iter()
                .any(|backup| backup.index == other.last_backup.index && backup.sum == other.sum)
        };
        let own = namesakes().find(|other| other.host == self.host);
        own.or_else(|| namesakes().find(|other| other.host.is_none() || is_here(other)))
    }

    fn known_as(self, known: &KnownLocation) -> Self {
        if known.host == self.host {
            return self;
        }
        Self { host: None, former_host: known.host.clone(), ..self }
    }
}

/// `stoa backup --forget`: the cluster no longer expects backups in a location, on any host or on
/// one. Its files stay.
///
/// # Errors
/// The node does not answer or refuses, or knows no such location.
pub async fn forget(target: &Client, given: &Path, host: Option<&str>) -> anyhow::Result<()> {
    let name = name_as_given(given)?;
    let parameters = [("name", name.as_str())].into_iter().chain(host.map(|host| ("host", host)));
    let url = Url::parse_with_params("http://node", parameters)?;

    let path = format!("{PATH}?{}", url.query().unwrap_or_default());
    target.ask(Method::DELETE, &path, None, Some(ANSWER_WITHIN)).await?;
    say(&format!("{name} is forgotten; no backup in it was deleted"))
}

/// Tells the cluster that a backup has failed, if it expects backups in that location, or a
/// retention shows that the command is a job's.
pub(super) async fn report_failure(
    target: &Client,
    given: &Path,
    has_retention: bool,
) -> anyhow::Result<()> {
    let host = Location::parse(given).ok().and_then(|location| host_of(&location));
    let place = Place { name: name_as_given(given)?, host, former_host: None };
    let known = known(target).await?;
    // A job that has lost its variables does not know its store.
    let namesake = known.iter().find(|other| place.host.is_none() && other.name == place.name);
    let own = place.find(&known, &[]).or(namesake);
    // A mistaken URL may hold credentials, which must not get into the health.
    let is_job = has_retention && !(is_url(given) && place.name.contains(['@', '?']));
    if !is_job && own.is_none_or(|own| own.overdue_at.is_none()) {
        return Ok(());
    }

    let report = LocationReport {
        cluster: target.status().await?.cluster_id.unwrap_or_default(),
        index: own.map_or(0, |own| own.last_backup.index),
        sum: own.map(|own| own.sum.clone()).unwrap_or_default(),
        name: place.name,
        host: own.map_or(place.host, |own| own.host.clone()),
        former_host: None,
        has_retention,
        failed: true,
    };
    send(target, &report).await
}

/// Tells the cluster that a check has failed in one of its locations. The finding lasts until the
/// next good backup there. `backup` is `None` if the damage hides whose it is.
pub(super) async fn report_damage(
    target: &Client,
    location: &Location,
    backup: Option<&Position>,
) -> anyhow::Result<()> {
    let cluster = target.status().await?.cluster_id;
    ensure!(
        backup.is_none_or(|backup| backup.cluster == cluster),
        "the backup is another cluster's"
    );

    // The check may reach a folder by a link that the job does not use, or the other way round.
    let known = known(target).await?;
    let name = name_of(location)?;
    let resolved = |name: &str| Path::new(name).canonicalize().ok();
    let is_here = |other: &&KnownLocation| {
        other.name == name || resolved(&name).is_some_and(|own| Some(own) == resolved(&other.name))
    };
    let host = host_of(location);
    let own = known.iter().filter(is_here).max_by_key(|other| other.host == host);
    let own = own.with_context(|| format!("the cluster knows no location {name}"))?;

    let report = LocationReport {
        cluster: cluster.unwrap_or_default(),
        index: own.last_backup.index,
        sum: own.sum.clone(),
        name: own.name.clone(),
        host: own.host.clone(),
        former_host: None,
        has_retention: false,
        failed: true,
    };
    send(target, &report).await
}

async fn send(target: &Client, report: &LocationReport) -> anyhow::Result<()> {
    let body = serde_json::to_vec(report)?;
    target.ask(Method::POST, PATH, Some(body), Some(ANSWER_WITHIN)).await.map(drop)
}

/// Keeps a trial's backup out of the original's location, where the next restore would take it.
pub(super) async fn refuse_trial(location: &Location, status: &Status) -> anyhow::Result<()> {
    if !status.trial {
        return Ok(());
    }
    let catalog = Catalog::read(location).await?;
    let is_own = |cluster: &Option<String>| cluster.is_some() && *cluster == status.cluster_id;
    let mut manifests = catalog.backups.iter().map(|backup| backup.sound_manifest());
    ensure!(
        manifests.all(|manifest| manifest.is_some_and(|it| is_own(&it.position.cluster))),
        "the node runs on a trial restore, and {} has the backups of another cluster: use a new location",
        location.show("")
    );
    Ok(())
}

/// Keeps a possible clone out of a location that has backups. Its own would be the newest there,
/// and the original's would be refused from then on.
pub(super) async fn refuse_clone(location: &Location, status: &Status) -> anyhow::Result<()> {
    ensure!(
        !status.may_be_clone || location.list(ROWS).await?.is_empty(),
        "the node may be a clone, and {} may have the backups of its original. If no other copy of the node runs, run `stoa cluster take-over`; otherwise use a new location",
        location.show("")
    );
    Ok(())
}

pub(super) async fn known(target: &Client) -> anyhow::Result<Vec<KnownLocation>> {
    let answer = target.ask(Method::GET, PATH, None, Some(ANSWER_WITHIN)).await?;
    Ok(serde_json::from_slice::<KnownLocations>(&answer.bytes().await?)?.locations)
}

fn host_of(location: &Location) -> Option<String> {
    let host = match location {
        Location::Folder(_) => std::fs::read_to_string("/proc/sys/kernel/hostname").ok(),
        Location::Bucket(bucket) => Some(bucket.host().to_owned()),
    };
    host.map(|host| host.trim().to_owned()).filter(|host| !host.is_empty())
}

/// The store of a bucket may be long gone, and its variables with it.
fn name_as_given(given: &Path) -> anyhow::Result<String> {
    if is_url(given) {
        return Ok(given.to_string_lossy().trim_end_matches('/').to_owned());
    }
    name_of(&Location::Folder(given.into()))
}

/// Links are not followed, since one into an unmounted volume leads nowhere.
fn name_of(location: &Location) -> anyhow::Result<String> {
    Ok(match location {
        Location::Folder(folder) => {
            let path: std::path::PathBuf = std::path::absolute(folder)?.components().collect();
            path.display().to_string()
        }
        Location::Bucket(bucket) => bucket.location("").trim_end_matches('/').to_owned(),
    })
}

/// Warns of a folder that is lost with its container, or at the next restart of its machine.
pub(super) fn warn_if_transient(folder: &Path) {
    if is_transient(folder) {
        warn(&format!(
            "{} is in memory or in a container's own files, and is lost with them: back up to a mounted disk or to S3",
            folder.display()
        ));
    }
}

fn is_transient(folder: &Path) -> bool {
    /// tmpfs and overlayfs, from statfs(2).
    const TRANSIENT_MAGICS: [u32; 2] = [0x0102_1994, 0x794c_7630];

    let magic = rustix::fs::statfs(folder).ok().and_then(|it| u32::try_from(it.f_type).ok());
    magic.is_some_and(|magic| TRANSIENT_MAGICS.contains(&magic))
}

#[cfg(test)]
mod tests {
    use super::{KnownLocation, Location, Place, name_of};
    use crate::{backup::position::tests::at, model::LastBackup};

    fn place(host: Option<&str>, former_host: Option<&str>) -> Place {
        Place {
            name: "/backup".into(),
            host: host.map(Into::into),
            former_host: former_host.map(Into::into),
        }
    }

    fn known(host: Option<&str>) -> [KnownLocation; 1] {
        [KnownLocation {
            name: "/backup".into(),
            host: host.map(Into::into),
            last_backup: LastBackup { at: 0, age_seconds: 0, index: 7 },
            sum: "0".into(),
            overdue_at: None,
            overdue: false,
            failed: false,
        }]
    }

    #[test]
    fn the_same_path_on_another_machine_is_new_unless_it_has_the_last_backup() {
        let here = place(Some("here"), None);
        assert!(here.find(&known(Some("here")), &[]).is_some());
        assert!(here.find(&known(None), &[]).is_some());

        let elsewhere = known(Some("there"));
        assert!(here.find(&elsewhere, &[]).is_none());
        assert!(here.find(&elsewhere, &[&at(Some("a"), 6)]).is_none());
        let shared = here.find(&elsewhere, &[&at(Some("a"), 7)]).unwrap();
        assert_eq!(here.known_as(shared), place(None, Some("there")));
    }

    #[test]
    fn a_folder_in_memory_is_transient() {
        assert!(super::is_transient("/dev/shm".as_ref()));
        assert!(!super::is_transient("/proc".as_ref()));
    }

    #[test]
    fn a_folder_has_one_name_however_it_is_written() {
        for path in ["/backup/stoa", "/backup//stoa/", "/backup/./stoa/."] {
            assert_eq!(name_of(&Location::Folder(path.into())).unwrap(), "/backup/stoa");
        }
    }
}

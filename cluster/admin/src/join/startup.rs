//! The choice of a node's id and links, from its configuration and its disk.

use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use cluster_mesh::pki::Identity;
use cluster_raft::{Config, LinkConfig, Role, Start, StartError};
use proto::id::NodeId;

use crate::join::{
    address::parse_address,
    discovery::{self, Method},
    identity,
    identity_check::IdentityFiles,
    settings::Local,
};

/// The configuration of this node's log. With peers and no identity, it first waits until a member
/// admits it or it may found the cluster, and answers health checks meanwhile. Cancel-safe.
///
/// # Errors
/// The cluster refuses the token, the data does not go with the configuration, a port is taken, or
/// the disk fails.
pub async fn prepare(local: &Local) -> anyhow::Result<Config> {
    let Local { settings, dir, .. } = local;
    check_identity_files(local)?;
    check_learner(local)?;
    let alone = |node| {
        let mut config = Config {
            level: local.level.clone(),
            timing: settings.timing(),
            pinned_keys: state_cluster::joins::pinned_keys,
            ..Config::alone(node, dir.clone())
        };
        settings.size_caches(&mut config);
        config
    };
    let quic = |identity| LinkConfig::Quic { listen: local.mesh, identity: Box::new(identity) };
    if let Some(folder) = settings.certificates() {
        return Ok(Config {
            member: settings.member(local.mesh, local.http),
            start: if settings.join { Start::Join } else { Start::Bootstrap },
            link: quic(identity::load(folder)?),
            ..alone(settings.first_id())
        });
    }
    if identity::node(dir)?.is_none() && !settings.peers()?.is_empty() {
        discovery::run(local, method(local)?).await?;
    }
    let Some(node) = identity::node(dir)? else {
        // A founder too starts alone, and makes its identity afterwards. So no node that has one
        // ever bootstraps.
        let known = settings.node.map(NodeId).or(cluster_raft::owner_of(dir)?);
        return Ok(alone(known.unwrap_or_else(|| settings.first_id())));
    };
    let identity = own_identity(local, node)?;
    Ok(Config { start: Start::Join, link: quic(identity), ..alone(node) })
}

/// Refuses what [`prepare`] or the start of the log would, without writing or opening a port.
///
/// # Errors
/// The data does not go with the configuration, or a certificate or token is unusable.
pub fn check(local: &Local) -> anyhow::Result<()> {
    let Local { settings, dir, .. } = local;
    check_identity_files(local)?;
    check_learner(local)?;
    cluster_raft::check_hold(dir, &local.level)?;
    if let Some(folder) = settings.certificates() {
        let node = settings.first_id();
        check_owner(dir, node)?;
        return cluster_mesh::check_identity(&identity::load(folder)?, node).with_context(|| {
            format!("cluster.certificates {} are not those of node {}", folder.display(), node.0)
        });
    }
    if let Some(node) = identity::node(dir)? {
        return own_identity(local, node).map(drop);
    }

    let peers = settings.peers()?;
    if !peers.is_empty() {
        let method = method(local)?;
        if !settings.address.is_empty() {
            discovery::check_peers(&parse_address(&settings.address)?, &peers, &method)?;
        } else if matches!(method, Method::Token(..)) {
            discovery::check_peers(&local.guessed().member.address, &peers, &method)?;
        }
    }
    settings.node.map_or(Ok(()), |node| check_owner(dir, NodeId(node)))
}

/// Comes first, because a node that has lost the file with its id would count as a new one.
fn check_identity_files(Local { settings, dir, .. }: &Local) -> anyhow::Result<()> {
    if settings.certificates().is_none() {
        IdentityFiles::read(&identity::folder(dir))?;
    }
    Ok(())
}

/// `cluster.learner` takes effect in a join by token, and must not be ignored anywhere else.
fn check_learner(Local { settings, dir, .. }: &Local) -> anyhow::Result<()> {
    if !settings.learner {
        return Ok(());
    }

    let has_joined = identity::node(dir)?.is_some();
    ensure!(
        if has_joined { !identity::has_authority(dir) } else { settings.has_token() },
        "cluster.learner is for a new node that joins with a token; `stoa cluster add --learner` takes the vote from any other"
    );
    Ok(())
}

fn check_owner(dir: &Path, node: NodeId) -> anyhow::Result<()> {
    match cluster_raft::owner_of(dir)? {
        Some(owner) if owner != node => {
            Err(StartError::OtherNode { dir: dir.to_owned(), owner: owner.0, node: node.0 }.into())
        }
        Some(_) | None => Ok(()),
    }
}

/// The identity that a node has got from its cluster.
fn own_identity(local: &Local, node: NodeId) -> anyhow::Result<Identity> {
    let Local { settings, dir, .. } = local;
    ensure!(
        settings.node.is_none_or(|configured| configured == node.0),
        "{} holds the data of node {}: remove cluster.node",
        dir.display(),
        node.0
    );
    let identity = identity::load(&identity::folder(dir))?;
    // The token's file may be gone by now.
    if let Ok(Some(token)) = settings.token()
        && token.kind_under(identity.authority()).is_none()
    {
        bail!(foreign_data(local));
    }
    Ok(identity)
}

fn method(local: &Local) -> anyhow::Result<Method> {
    let (settings, has_data) = (&local.settings, cluster_raft::has_data(&local.dir)?);
    ensure!(
        has_data || settings.node.is_none(),
        "the cluster assigns the id of a node with cluster.peers (or --join): remove cluster.node"
    );
    if let Some(secret) = settings.secret()? {
        return Ok(Method::Secret(secret));
    }
    let token = settings.token()?.context(
        "cluster.peers (or --join) needs a token (--token-file, cluster.token) or cluster.secret",
    )?;
    ensure!(!has_data, foreign_data(local));
    Ok(Method::Token(token, if settings.learner { Role::Learner } else { Role::Voter }))
}

fn foreign_data(local: &Local) -> String {
    format!(
        "only a node without data can join, and {} holds that of another cluster: move it away, or start without token and peers",
        local.dir.display()
    )
}

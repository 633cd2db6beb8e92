//! What operators do to the keys, seeds, operators and applications of a cluster.

use std::{collections::BTreeMap, time::Duration};

use proto::id::NodeId;
use rand::{
    RngExt as _,
    rngs::StdRng,
    seq::{IndexedRandom as _, IteratorRandom as _},
};
use serde_json::{Value, json};

use super::{
    kits::{Credential, Kit, Maker, Presence},
    model::{
        BLOG, CLUSTER, KeyId, Model, Operator, Owner, Promise::Holds, ROOT_KEY, SHOP, Standing,
        Tie, name_of,
    },
};
use crate::{
    applications::keys::Key,
    harness::{
        API_KEY, API_SECRET, Client, Node, SECOND, World, now_ms, pass, secret_of, skip_to_today,
    },
    operators::add_operator,
    rights::sequences::string,
};

const OVERLAP: Duration = Duration::from_secs(6);
const FIRST_FILE_KEYS: usize = 3;
/// More than any sequence asks for.
const PLENTY: u32 = 100_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    HandOutByStoredKey,
    HandOutByFileKey,
    HandOutByOperator,
    HandOutByPassword,
    CreateKey,
    RotateKey,
    RotateKeyWithOverlap,
    AwaitEndOfOverlap,
    LimitKey,
    LiftLimit,
    RevokeKey,
    AddFileKey,
    ChangeFileKey,
    RemoveFileKey,
    ReplaceEdgeKey,
    Restart,
    RotateClusterSeed,
    RotateApplicationSeed,
    AddOperator,
    DemoteOperator,
    DisableOperator,
    RemoveOperator,
    LogOutGuest,
    DisableGuest,
    Suspend,
    Resume,
    Delete,
}

/// The steps of each sequence.
#[rustfmt::skip]
pub(super) const STEPS: &[Step] = {
    use Step::*;
    &[
        HandOutByStoredKey, HandOutByStoredKey, HandOutByFileKey, HandOutByFileKey,
        HandOutByOperator, HandOutByOperator, HandOutByPassword,
        CreateKey, CreateKey, RotateKey, RotateKeyWithOverlap, AwaitEndOfOverlap,
        LimitKey, LiftLimit, RevokeKey, RevokeKey,
        AddFileKey, AddFileKey, ChangeFileKey, RemoveFileKey, ReplaceEdgeKey, Restart,
        RotateClusterSeed, RotateApplicationSeed,
        AddOperator, AddOperator, AddOperator, DemoteOperator, DisableOperator, RemoveOperator,
        LogOutGuest, DisableGuest,
        Suspend, Suspend, Resume, Delete,
    ]
};

pub(super) struct Cluster {
    pub(super) nodes: [Node; 3],
    pub(super) rtmp_servers: BTreeMap<NodeId, String>,
    pub(super) model: Model,
    pub(super) credentials: Vec<Credential>,
    pub(super) rng: StdRng,
    /// The secrets as the files have them, which a rotation does not change.
    lines: BTreeMap<KeyId, Value>,
    /// One for each kit.
    presences: Vec<Presence>,
}

impl Cluster {
    pub(super) async fn start(world: &World, rng: StdRng) -> Self {
        let (mut model, mut lines) = (Model::default(), BTreeMap::new());
        for (name, secret, owner) in [
            (API_KEY, API_SECRET.to_owned(), CLUSTER),
            ("key-of-ops", secret_of("key-of-ops"), CLUSTER),
            ("key-of-0", secret_of("key-of-0"), BLOG),
        ] {
            let key = model.add_key(Key(json!({ "name": name, "secret": secret })), owner);
            model.filed.push(key);
            lines.insert(key, secret.into());
        }

        skip_to_today().await;
        let nodes = world.cluster(config(&model, &lines)).await;
        let key = Key::of_new_application(&nodes[0], json!({ "name": name_of(SHOP) })).await;
        let key = model.add_key(key, SHOP);
        model.store(key);

        let mut rtmp_servers = BTreeMap::new();
        for node in &nodes {
            rtmp_servers.insert(node.id(), rtmp_server(node).await);
        }
        let credentials = vec![Credential::setup_link(), Credential::edge_key(&model)];
        Self { nodes, rtmp_servers, model, credentials, rng, lines, presences: Vec::new() }
    }

    /// `None`: the step is not possible now, or would reach no credential.
    pub(super) async fn take(&mut self, step: Step) -> Option<String> {
        let node = &self.nodes.choose(&mut self.rng)?.clone();
        match step {
            Step::HandOutByStoredKey => self.hand_out_by_key(node, true).await,
            Step::HandOutByFileKey => self.hand_out_by_key(node, false).await,
            Step::HandOutByOperator => {
                let operator = self.pick_operator(|_, role| role == Some("admin"))?;
                self.hand_out(node, Maker::Operator(operator)).await
            }
            Step::HandOutByPassword => self.hand_out(node, Maker::Password).await,
            Step::CreateKey => self.create_key(node).await,
            Step::RotateKey => self.rotate_key(node, Duration::ZERO).await,
            Step::RotateKeyWithOverlap => self.rotate_key(node, OVERLAP).await,
            Step::AwaitEndOfOverlap => self.await_end_of_overlap().await,
            Step::LimitKey => self.limit_key(node, true).await,
            Step::LiftLimit => self.limit_key(node, false).await,
            Step::RevokeKey => self.revoke_key(node).await,
            Step::AddFileKey => self.add_file_key().await,
            Step::ChangeFileKey => self.change_file_key().await,
            Step::RemoveFileKey => self.remove_file_key().await,
            Step::ReplaceEdgeKey => self.replace_edge_key().await,
            Step::Restart => self.restart(node).await,
            Step::RotateClusterSeed => self.rotate_seed(node, true).await,
            Step::RotateApplicationSeed => self.rotate_seed(node, false).await,
            Step::AddOperator => self.add_operator(node).await,
            Step::DemoteOperator => self.take_rights(node, Some("viewer")).await,
            Step::DisableOperator => self.disable_operator(node).await,
            Step::RemoveOperator => self.take_rights(node, None).await,
            Step::LogOutGuest => self.revoke_guest(node, false).await,
            Step::DisableGuest => self.revoke_guest(node, true).await,
            Step::Suspend => self.change_standing(node, Standing::Suspended).await,
            Step::Resume => self.change_standing(node, Standing::Active).await,
            Step::Delete => self.change_standing(node, Standing::Deleted).await,
        }
    }

    fn is_tied(&self, fits: impl Fn(Tie) -> bool) -> bool {
        self.credentials.iter().flat_map(|credential| &credential.ties).any(|tie| fits(*tie))
    }

    /// A key that has signed something.
    fn pick_used_key(&mut self, fits: impl Fn(&Model, KeyId) -> bool) -> Option<KeyId> {
        let is_used = |id| self.is_tied(|tie| matches!(tie, Tie::Secret { key, .. } if key == id));
        let keys = (0..self.model.keys.len()).filter(|key| *key != ROOT_KEY && is_used(*key));
        let keys = Vec::from_iter(keys.filter(|key| fits(&self.model, *key)));
        keys.choose(&mut self.rng).copied()
    }

    fn pick_operator(&mut self, fits: impl Fn(usize, Option<&str>) -> bool) -> Option<usize> {
        let operators = &self.model.operators;
        (0..operators.len()).filter(|at| fits(*at, operators[*at].role)).choose(&mut self.rng)
    }

    fn pick_active_owner(&mut self) -> Option<Owner> {
        let owners = [CLUSTER, SHOP, SHOP, BLOG, BLOG].into_iter();
        owners.filter(|owner| self.model.is_active(*owner)).choose(&mut self.rng)
    }

    /// An application that has credentials.
    fn pick_application(&mut self, fits: impl Fn(Standing) -> bool) -> Option<Owner> {
        let is_used = |owner| self.is_tied(|tie| matches!(tie, Tie::Active(any) if any == owner));
        let fits = |owner: &Owner| is_used(*owner) && fits(self.model.customers[*owner].standing);
        Vec::from_iter([SHOP, BLOG].into_iter().filter(fits)).choose(&mut self.rng).copied()
    }

    fn key_name(&self, key: KeyId) -> String {
        string(&self.model.keys[key].key.0["name"])
    }

    async fn hand_out_by_key(&mut self, node: &Node, is_stored: bool) -> Option<String> {
        let model = &self.model;
        let fits = |key: &KeyId| model.can_sign(*key) && model.stored.contains(key) == is_stored;
        let key = (ROOT_KEY + 1..model.keys.len()).filter(fits).choose(&mut self.rng)?;
        self.hand_out(node, Maker::Key(key)).await
    }

    /// Those who run the cluster also act for applications.
    async fn hand_out(&mut self, node: &Node, maker: Maker) -> Option<String> {
        let owner = match maker {
            Maker::Key(key) if self.model.keys[key].owner != CLUSTER => self.model.keys[key].owner,
            _ => self.pick_active_owner()?,
        };
        let kit = Kit::new(node, &self.model, maker, owner, self.presences.len()).await;
        let (what, credentials, presence) = kit.fill(self.rng.random_bool(0.4)).await;
        self.credentials.extend(credentials);
        self.presences.push(presence);
        Some(what)
    }

    async fn create_key(&mut self, node: &Node) -> Option<String> {
        let owner = self.pick_active_owner()?;
        // It sorts before all others, and must not sign for that reason.
        let mut new = json!({ "name": format!("a-stored-{}", self.model.keys.len()) });
        match owner {
            CLUSTER => new["cluster"] = true.into(),
            _ => new["application"] = name_of(owner).into(),
        }
        let key = self.model.add_key(Key::create(node, new).await, owner);
        self.model.store(key);
        Some(format!("key {key}, {}, is made for {}", self.key_name(key), name_of(owner)))
    }

    async fn rotate_key(&mut self, node: &Node, overlap: Duration) -> Option<String> {
        let key = self.pick_used_key(Model::can_sign)?;
        let own = &mut self.model.keys[key];
        own.key = own.key.rotate(node, json!({ "overlapSeconds": overlap.as_secs() })).await;
        own.secret += 1;
        own.overlap_until_ms = (!overlap.is_zero()).then(|| now_ms() + overlap.as_secs() * 1_000);
        self.model.store(key);
        Some(format!("key {key} is rotated, with an overlap of {overlap:?}"))
    }

    async fn await_end_of_overlap(&self) -> Option<String> {
        let until_ms = self.model.keys.iter().find_map(|key| key.overlap_until_ms)?;
        pass(Duration::from_millis(until_ms.saturating_sub(now_ms())) + 2 * SECOND).await;
        Some("the overlap is over".to_owned())
    }

    async fn limit_key(&mut self, node: &Node, is_limited: bool) -> Option<String> {
        let fits =
            |model: &Model, key| model.has_key(key) && model.keys[key].is_limited != is_limited;
        let key = self.pick_used_key(fits)?;
        let grants = json!({ "grants": [if is_limited { "roomList" } else { "all" }] });
        node.operator().patch(&self.model.keys[key].key.path(), grants.clone()).ok().await;

        self.model.keys[key].is_limited = is_limited;
        self.model.store(key);
        // The key's agent workers were disconnected meanwhile.
        self.model.disturbances += usize::from(!is_limited);
        Some(format!("key {key} gets {grants}"))
    }

    /// Also one that has left the files.
    async fn revoke_key(&mut self, node: &Node) -> Option<String> {
        let key = self.pick_used_key(|model, key| !model.keys[key].is_revoked)?;
        node.operator().delete(&self.model.keys[key].key.path()).ok().await;
        self.model.keys[key].is_revoked = true;
        Some(format!("key {key} is revoked"))
    }

    /// The application's section lists it first or last, whatever the alphabet says.
    async fn add_file_key(&mut self) -> Option<String> {
        let is_of_blog = self.model.is_active(BLOG) && self.rng.random_bool(0.75);
        let owner = if is_of_blog { BLOG } else { CLUSTER };
        let name = format!("key-of-{}", self.model.keys.len());
        let key = Key(json!({ "name": name, "secret": secret_of(&name) }));
        let key = self.model.add_key(key, owner);
        self.lines.insert(key, secret_of(&name).into());

        let is_first = is_of_blog && self.rng.random_bool(0.7);
        self.model.filed.insert(if is_first { 0 } else { self.model.filed.len() }, key);
        self.reload().await;
        Some(format!("key {key} is added to the files for {}, first: {is_first}", name_of(owner)))
    }

    async fn change_file_key(&mut self) -> Option<String> {
        let key = self.pick_used_key(|model, key| model.filed.contains(&key))?;
        let secret = Value::from(format!("{} again", string(&self.lines[&key])));
        self.lines.insert(key, secret.clone());
        self.reload().await;

        // The cluster ignores the line of a key that it stores.
        if !self.model.stored.contains(&key) {
            let own = &mut self.model.keys[key];
            own.key.0["secret"] = secret;
            own.secret += 1;
            own.line += 1;
        }
        Some(format!("key {key} gets another secret in the files"))
    }

    async fn remove_file_key(&mut self) -> Option<String> {
        // A section must list a key.
        let has_sibling = |model: &Model, key: KeyId| {
            let is_sibling =
                |other: &KeyId| *other != key && model.keys[*other].owner == model.keys[key].owner;
            model.filed.contains(&key) && model.filed.iter().any(is_sibling)
        };
        let key = self.pick_used_key(has_sibling)?;
        self.model.filed.retain(|other| *other != key);
        self.reload().await;

        self.model.keys[key].line += usize::from(!self.model.stored.contains(&key));
        Some(format!("key {key} is removed from the files"))
    }

    async fn replace_edge_key(&mut self) -> Option<String> {
        self.model.edge_key += 1;
        self.reload().await;
        self.credentials.push(Credential::edge_key(&self.model));
        Some("the edge key is replaced".to_owned())
    }

    async fn reload(&self) {
        for node in &self.nodes {
            node.reload(config(&self.model, &self.lines)).await;
        }
    }

    /// Not before a key was added to the files, so that the node starts with other keys.
    async fn restart(&mut self, node: &Node) -> Option<String> {
        if self.presences.is_empty() || self.lines.len() == FIRST_FILE_KEYS {
            return None;
        }
        node.restart().await;
        self.rtmp_servers.insert(node.id(), rtmp_server(node).await);
        self.model.disturbances += 1;
        Some(format!("node {} restarts", node.id().0))
    }

    async fn rotate_seed(&mut self, node: &Node, is_of_cluster: bool) -> Option<String> {
        let application = self.pick_application(|standing| standing != Standing::Deleted)?;
        let (owner, path) = if is_of_cluster {
            (CLUSTER, "/v1/cluster/rotate-seed".to_owned())
        } else {
            (application, format!("/v1/applications/{}/rotate-seed", name_of(application)))
        };
        node.operator().post(&path, json!({})).ok().await;
        self.model.customers[owner].seed += 1;
        Some(format!("the seed of {} is rotated", name_of(owner)))
    }

    /// One that was demoted or removed comes back first, and must not get its credentials back.
    async fn add_operator(&mut self, node: &Node) -> Option<String> {
        let operator = self.pick_operator(|_, role| role != Some("admin")).unwrap_or_else(|| {
            self.model.operators.push(Operator { role: None, span: 0 });
            self.model.operators.len() - 1
        });
        let name = operator_name(operator);
        if self.model.operators[operator].role.replace("admin").is_some() {
            let path = format!("/v1/operators/{name}");
            node.operator().patch(&path, json!({ "role": "admin" })).ok().await;
        } else {
            add_operator(node, &name, "admin").await;
        }
        Some(format!("{name} becomes an admin"))
    }

    /// An operator who has made something in its present span.
    fn pick_making_operator(&mut self) -> Option<usize> {
        let has_made = |at: &usize| {
            let span = self.model.operators[*at].span;
            self.is_tied(|tie| tie == Tie::Operator { operator: *at, span })
        };
        let makers = Vec::from_iter((0..self.model.operators.len()).filter(has_made));
        makers.choose(&mut self.rng).copied()
    }

    /// It is enabled again at once, and must not get its credentials back.
    async fn disable_operator(&mut self, node: &Node) -> Option<String> {
        let operator = self.pick_making_operator()?;
        let path = format!("/v1/operators/{}", operator_name(operator));
        for is_disabled in [true, false] {
            node.operator().patch(&path, json!({ "disabled": is_disabled })).ok().await;
        }
        self.model.operators[operator].span += 1;
        Some(format!("{} is disabled, and enabled again", operator_name(operator)))
    }

    async fn take_rights(&mut self, node: &Node, role: Option<&'static str>) -> Option<String> {
        let operator = self.pick_making_operator()?;
        let path = format!("/v1/operators/{}", operator_name(operator));
        match role {
            Some(role) => node.operator().patch(&path, json!({ "role": role })).ok().await,
            None => node.operator().delete(&path).ok().await,
        };
        let own = &mut self.model.operators[operator];
        (own.role, own.span) = (role, own.span + 1);
        Some(format!("{} gets the role {role:?}", operator_name(operator)))
    }

    /// A disabled account is enabled again at once, and must not get its tokens back.
    async fn revoke_guest(&mut self, node: &Node, disables: bool) -> Option<String> {
        let model = &self.model;
        let holding = self.credentials.iter().filter(|own| model.promise(&own.ties).0 == Holds);
        let guests = holding.filter_map(|own| match own.ties.first() {
            Some(Tie::Guest(kit)) => Some((*kit, format!("{}-guest", own.origin))),
            _ => None,
        });
        let (kit, user) = guests.choose(&mut self.rng)?;

        if disables {
            for is_disabled in [true, false] {
                let state = json!({ "disabled": is_disabled });
                node.backend().patch(&format!("/v1/accounts/{user}/state"), state).ok().await;
            }
        } else {
            node.backend().delete(&format!("/v1/sessions?as={user}")).ok().await;
        }
        self.model.revoked_guests.push(kit);
        Some(format!("the tokens of {user} are revoked, by disabling: {disables}"))
    }

    /// Takes the application of the files out of them with all its keys. No step can follow.
    pub(super) async fn remove_application(&mut self) -> Option<String> {
        if !self.model.is_active(BLOG) {
            return None;
        }
        for key in (0..self.model.keys.len()).filter(|key| self.model.keys[*key].owner == BLOG) {
            if self.model.stored.contains(&key) && self.model.has_key(key) {
                self.nodes[0].operator().delete(&self.model.keys[key].key.path()).ok().await;
            }
        }
        self.model.filed.retain(|key| self.model.keys[*key].owner != BLOG);
        self.reload().await;

        for key in self.model.keys.iter_mut().filter(|key| key.owner == BLOG) {
            key.is_revoked = true;
        }
        self.model.customers[BLOG].standing = Standing::Suspended;
        Some("blog leaves the files".to_owned())
    }

    async fn change_standing(&mut self, node: &Node, standing: Standing) -> Option<String> {
        let is_suspended = standing == Standing::Suspended;
        let before = if is_suspended { Standing::Active } else { Standing::Suspended };
        let owner = self.pick_application(|any| any == before)?;

        let path = format!("/v1/applications/{}", name_of(owner));
        if standing == Standing::Deleted {
            node.operator().delete(&format!("{path}?erase=true")).ok().await;
            let own = self.model.keys.iter_mut().filter(|key| key.owner == owner);
            own.for_each(|key| key.is_revoked = true);
        } else {
            node.operator().patch(&path, json!({ "suspended": is_suspended })).ok().await;
        }
        self.model.customers[owner].standing = standing;
        self.model.customers[owner].suspensions += usize::from(is_suspended);
        Some(format!("{} is {standing:?}", name_of(owner)))
    }
}

/// Who may sign for any stream.
pub(super) fn installer(node: &Node) -> Client {
    node.anonymous().with_claims(json!({ "nodeAdmin": true, "video": { "roomRecord": true } }))
}

/// Only a link tells the free port that a node has taken.
async fn rtmp_server(node: &Node) -> String {
    string(&installer(node).post("/v1/streams/any/links", json!({})).ok().await["server"])
}

pub(super) fn operator_name(operator: usize) -> String {
    format!("operator-{operator}")
}

pub(super) fn edge_key(model: &Model) -> String {
    secret_of(&format!("key-of-edge-{}", model.edge_key))
}

fn config(model: &Model, lines: &BTreeMap<KeyId, Value>) -> Value {
    let limits = json!({
        "rest_per_second": PLENTY,
        "backend_per_second": PLENTY,
        "failed_logins_per_minute": PLENTY,
    });
    let mut config = json!({
        "chat": { "limits": limits },
        "files": { "limits": { "reserve_bytes": 1_000_000 } },
        "limit": { "joins_per_second": PLENTY },
        "live": { "edge_keys": [edge_key(model)] },
        "meetings": { "owners": "all" },
    });

    let name = |key: &KeyId| string(&model.keys[*key].key.0["name"]);
    for key in &model.filed {
        config["keys"][name(key)] = lines[key].clone();
        if model.keys[*key].owner != BLOG {
            config["key_grants"][name(key)] = json!(["all"]);
        }
    }
    let of_blog = model.filed.iter().filter(|key| model.keys[**key].owner == BLOG);
    let of_blog = Vec::from_iter(of_blog.map(name));
    if !of_blog.is_empty() {
        config["applications"][name_of(BLOG)] = json!({ "keys": of_blog });
    }
    config
}

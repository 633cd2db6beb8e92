//! The start and the stop of the telephone, and what its tasks share.

use std::{
    collections::HashMap,
    fmt, io,
    net::{IpAddr, SocketAddr},
    path::PathBuf,
    sync::Arc,
    time::Duration,
};

use cluster_http::{Error, Reach};
use cluster_log::LogClient;
use cluster_mesh::Mesh;
use parking_lot::Mutex;
use phone_core::{
    call::LocalEnd,
    flow::{AddressGuard, Flow},
    message::Message,
};
use platform_auth::{Reloadable, secret::Secret};
use platform_outbound::is_private;
use platform_runtime::spawn;
use proto::error::{ErrorCode, NodeError};
use rooms_control::{IngressRequest, TapRequest};
use rooms_routes::{AutoEgresses, RoomsApi};
use sfu_shard::ShardHandle;
use state_telephony::{
    sip_calls::CallLimits,
    trunks::{self, PhoneNumber, SipEntry, SipTrunks, TrunkCommand},
};
use tokio::{sync::mpsc, time::timeout};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use crate::{
    Authorities, SipConfig, attempts::Attempts, call::CallHandle, challenges,
    challenges::Challenges, credentials::RegisteredAccount, findings::InboundFailures, orphans,
    peers, ports::Ports, refusals::Refusals, registration_states::RegistrationStates,
    registrations, resolver::SrvResolver, traces::Traces, transport::Sockets, workers::Workers,
};

/// How long a stopping node waits for the responses to its BYEs.
const STOPS_WITHIN: Duration = Duration::from_secs(2);
/// The wait after a read of the rows was refused.
const READ_AGAIN_AFTER: Duration = Duration::from_millis(200);

/// What the telephone needs of its node.
pub struct PhoneParts {
    /// Admission, and the state of all routes.
    pub api: RoomsApi,
    /// Starts the egresses of dispatch rules.
    pub egresses: Arc<dyn AutoEgresses>,
    /// The section as of the last reload, for its limits, prefixes and registrations.
    pub reloaded: Reloadable<SipConfig>,
    /// The values that `sip.secret` has had in this cluster, the oldest first.
    pub kept_secrets: Reloadable<Vec<String>>,
    pub mesh: Mesh,
    pub shards: Vec<ShardHandle>,
    pub taps: mpsc::Sender<TapRequest>,
    pub sessions: mpsc::Sender<IngressRequest>,
    /// The program `stoa-mixer`.
    pub worker: PathBuf,
    pub prompts: crate::Prompts,
    pub authorities: Authorities,
    /// Where SIP listens over UDP and TCP.
    pub listen: SocketAddr,
    pub listen_tls: Option<(SocketAddr, rustls::ServerConfig)>,
    /// The address that the ports for audio listen on.
    pub media_bind: IpAddr,
    /// By which peers reach the node.
    pub addresses: Vec<IpAddr>,
}

/// The telephone of a node. Cheap to clone.
#[derive(Clone)]
pub struct PhoneService(
    pub(crate) Arc<Phone>,
    /// The ids of the trunks and rules that its API sees.
    pub(crate) Reach,
);

/// What the tasks of the telephone share.
pub(crate) struct Phone {
    /// As of the start; see also [`PhoneParts::reloaded`].
    pub(crate) config: SipConfig,
    pub(crate) node: PhoneParts,
    pub(crate) log: LogClient,
    pub(crate) secret: Secret,
    pub(crate) sockets: Sockets,
    pub(crate) ports: Ports,
    pub(crate) workers: Workers,
    /// Trunks and rules, so that an INVITE costs no read; `None` until they are read.
    pub(crate) entries: Mutex<Option<Arc<[SipEntry]>>>,
    /// Held while they are read, so that an older reading does not replace a newer one.
    reading_entries: tokio::sync::Mutex<()>,
    /// The inboxes of calls and registrations, by our tag.
    pub(crate) inboxes: Mutex<HashMap<String, mpsc::Sender<(Message, Flow)>>>,
    /// By id.
    pub(crate) calls: Mutex<HashMap<String, CallHandle>>,
    pub(crate) accounts: Mutex<Vec<RegisteredAccount>>,
    pub(crate) registration_states: RegistrationStates,
    pub(crate) refusals: Refusals,
    pub(crate) inbound_failures: InboundFailures,
    pub(crate) challenges: Challenges,
    pub(crate) traces: Traces,
    pub(crate) srv: SrvResolver,
    pub(crate) attempts: Attempts,
    /// Calls and registrations end with the first token, and all other tasks with the second.
    pub(crate) hang_up: CancellationToken,
    stopped: CancellationToken,
    dialogs: TaskTracker,
}

impl PhoneService {
    /// Opens the listeners.
    ///
    /// # Errors
    /// A port cannot be bound.
    pub async fn start(config: SipConfig, node: PhoneParts) -> io::Result<Self> {
        let (sockets, listeners) = Sockets::bind(&node).await?;
        let phone = Arc::new(Phone {
            log: node.api.log.clone(),
            secret: Secret::from(&config.secret),
            workers: Workers::new(node.worker.clone()),
            traces: Traces::new(node.api.log.clone(), config.messages_kept_s),
            srv: SrvResolver::new(&config.name_servers),
            config,
            node,
            sockets,
            ports: Ports::default(),
            entries: Mutex::default(),
            reading_entries: tokio::sync::Mutex::default(),
            inboxes: Mutex::default(),
            calls: Mutex::default(),
            accounts: Mutex::default(),
            registration_states: RegistrationStates::default(),
            refusals: Refusals::default(),
            inbound_failures: InboundFailures::default(),
            challenges: Challenges::default(),
            attempts: Attempts::default(),
            hang_up: CancellationToken::new(),
            stopped: CancellationToken::new(),
            dialogs: TaskTracker::new(),
        });

        listeners.serve(&phone);
        phone.spawn(follow_entries(Arc::clone(&phone)));
        phone.spawn(peers::answer(Arc::clone(&phone)));
        phone.spawn(orphans::watch(Arc::clone(&phone)));
        phone.spawn(challenges::watch(Arc::clone(&phone)));
        let sweeper = Arc::clone(&phone);
        phone.spawn(async move { sweeper.traces.keep_sweeping().await });
        let follower = Arc::clone(&phone);
        phone.spawn(async move { follower.follow_limits().await });
        phone.spawn(registrations::assign(Arc::clone(&phone)));
        let checker = Arc::clone(&phone);
        phone.spawn(async move { checker.keep_checking_egresses().await });
        Ok(Self(phone, Reach::Everything))
    }

    /// The same for a caller of its API.
    #[must_use]
    pub fn within(&self, reach: Reach) -> Self {
        Self(Arc::clone(&self.0), reach)
    }

    /// Hangs up every call, and closes the listeners.
    pub(crate) async fn stop(&self) {
        self.0.hang_up.cancel();
        self.0.dialogs.close();
        let _ = timeout(STOPS_WITHIN, self.0.dialogs.wait()).await;
        self.0.stopped.cancel();
    }
}

impl fmt::Debug for PhoneService {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PhoneService").finish_non_exhaustive()
    }
}

/// The refusal of a node without `[sip]`.
pub(crate) fn disabled() -> Error {
    NodeError::new(
        ErrorCode::SipDisabled,
        "the telephone is off on this node; sip.secret turns it on",
    )
    .into()
}

impl Phone {
    /// Runs a task until the telephone has stopped.
    pub(crate) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        spawn::task(self.stopped.clone().run_until_cancelled_owned(spawn::boxed(task)));
    }

    /// As [`Self::spawn`], for a task that the stop waits for.
    pub(crate) fn spawn_dialog(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.spawn(self.dialogs.track_future(spawn::boxed(task)));
    }

    /// Changes a trunk or a rule. This node's next call already meets the change.
    pub(crate) async fn change_entries(&self, command: &TrunkCommand) -> Result<(), Error> {
        self.node.api.submit::<SipTrunks>(command).await?;
        // The change is stored, and `follow_entries` repeats a reading that was refused.
        let _ = self.read_entries().await;
        Ok(())
    }

    async fn read_entries(&self) -> Result<(), NodeError> {
        let _reading = self.reading_entries.lock().await;
        let entries = self.log.read(trunks::entries).await?;
        self.inbound_failures.retain(&entries);
        *self.entries.lock() = Some(entries.into());
        Ok(())
    }

    pub(crate) fn limits(&self) -> CallLimits {
        let SipConfig { calls_max, outbound_calls_max, outbound_per_hour, .. } =
            *self.node.reloaded.get();
        CallLimits { calls_max, outbound_calls_max, outbound_per_hour }
    }

    /// Whether this node takes new calls.
    pub(crate) fn is_serving(&self) -> bool {
        !self.node.api.draining() && !self.hang_up.is_cancelled()
    }

    /// Decrypts a stored value, whichever `sip.secret` has sealed it.
    pub(crate) fn unseal(&self, purpose: &str, sealed: &[u8]) -> Option<Vec<u8>> {
        self.secret.open(purpose, sealed).or_else(|| {
            let kept = self.node.kept_secrets.get();
            kept.iter().find_map(|secret| Secret::from(secret).open(purpose, sealed))
        })
    }

    /// The digest by which a stored value is looked up. The cluster's first `sip.secret` makes it,
    /// so that it stays the same when that setting changes.
    pub(crate) fn lookup_digest(&self, purpose: &str, value: &str) -> [u8; 32] {
        let first = self.node.kept_secrets.get().first().map(Secret::from);
        first.as_ref().unwrap_or(&self.secret).mac(purpose, &[value.as_bytes()])
    }

    /// What stands for a number in an identity. It is keyed, because numbers are easy to try.
    /// It differs by the room's application, so that two cannot compare their callers.
    pub(crate) fn hidden_number(&self, number: &str, room: &str) -> String {
        let state = self.log.state();
        let number = PhoneNumber::new(number);
        let mut parts = vec![number.as_str().as_bytes()];
        parts.extend(state.applications.owner_name(room).map(|owner| owner.as_str().as_bytes()));
        let mac = self.secret.mac("sip caller", &parts);
        hex::encode(mac.get(..8).unwrap_or_default())
    }

    /// Our end of a dialog with the peer of `flow`.
    pub(crate) fn local_end(&self, flow: &Flow, tag: String) -> LocalEnd {
        let peer = flow.peer.ip();
        let is_reachable: fn(IpAddr) -> bool =
            if self.config.private_networks { |_| true } else { |address| !is_private(address) };
        let address = SocketAddr::new(self.own_address(peer), self.sockets.port(flow.transport));
        LocalEnd { address, tag, guard: AddressGuard { peer, is_reachable } }
    }

    /// Of the node's addresses, the one that is most like the peer's.
    fn own_address(&self, peer: IpAddr) -> IpAddr {
        let differences = |own: &IpAddr| {
            [IpAddr::is_ipv4, IpAddr::is_loopback, |address: &IpAddr| is_private(*address)]
                .map(|property| property(own) != property(&peer))
        };
        self.node.addresses.iter().copied().min_by_key(differences).unwrap_or(self.node.media_bind)
    }
}

/// A tag or an id that nobody can guess.
pub(crate) fn random_token() -> String {
    hex::encode(rand::random::<[u8; 12]>())
}

/// Counts something that was malformed, over a limit or not expected.
pub(crate) fn count_dropped(what: &'static str) {
    metrics::counter!("stoa_sip_dropped_total", "what" => what).increment(1);
}

async fn follow_entries(phone: Arc<Phone>) {
    let mut updates = phone.log.subscribe::<SipTrunks>();
    loop {
        while updates.try_next().is_some() {}
        match phone.read_entries().await {
            Ok(()) => _ = updates.next().await,
            Err(_) => tokio::time::sleep(READ_AGAIN_AFTER).await,
        }
    }
}

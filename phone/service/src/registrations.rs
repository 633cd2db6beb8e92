//! Registrations at carriers. Of the nodes that take calls, the one with the lowest id has them.

use std::{sync::Arc, time::Duration};

use phone_core::{
    address::Uri,
    digest::Credentials,
    registration::{Registration, RegistrationOutput},
};
use platform_runtime::conditions::{Condition, MINUTE};
use tokio::{
    sync::watch,
    time::{Instant, interval_at, sleep, sleep_until, timeout},
};

use crate::{
    config::SipRegistration,
    peers::Question,
    service::{Phone, random_token},
    transport::PING,
};

const LOOK_EVERY: Duration = Duration::from_secs(2);
const RESOLVE_EVERY: Duration = Duration::from_mins(1);
/// Routers forget an idle flow after 30 s.
const KEEP_ALIVE_EVERY: Duration = Duration::from_secs(25);
/// The pause after a failure doubles up to the longest. Carriers lock accounts that fail often.
const PAUSE_MIN: Duration = Duration::from_secs(5);
const PAUSE_MAX: Duration = Duration::from_mins(5);

const UNREGISTERED: Condition = Condition::new(
    "trunkUnregistered",
    "Check the trunk's address and password. No calls arrive meanwhile.",
    "/docs/calls/telephone.html#if-it-does-not-work",
)
.after(MINUTE);

/// What the tasks of one account are to do. They end when its sender is dropped.
#[derive(Clone, PartialEq, Eq)]
struct Assignment {
    credentials: Credentials,
    is_our_turn: bool,
}

/// Gives each account of the configuration its tasks, and tells them of turns and reloads.
pub(crate) async fn assign(phone: Arc<Phone>) {
    let mut reloaded = phone.node.reloaded.subscribe();
    let mut assigned: Vec<(Uri, watch::Sender<Assignment>)> = Vec::new();
    loop {
        let config = Arc::clone(&reloaded.borrow_and_update());
        let is_our_turn = !config.registrations.is_empty() && is_our_turn(&phone).await;

        let mut former = std::mem::take(&mut assigned);
        for (account, credentials) in config.registrations.iter().filter_map(SipRegistration::login)
        {
            let next = Assignment { credentials, is_our_turn };
            let sender = match former.iter().position(|(known, _)| *known == account) {
                Some(index) => former.remove(index).1,
                None => start(&phone, &account, next.clone()),
            };
            sender.send_if_modified(|before| std::mem::replace(before, next.clone()) != next);
            assigned.push((account, sender));
        }
        for (account, sender) in former {
            sender.send_modify(|last| last.is_our_turn = false);
            phone.forget_registrar(&account);
        }

        tokio::select! {
            () = phone.hang_up.cancelled() => return,
            Ok(()) = reloaded.changed() => {}
            () = sleep(LOOK_EVERY), if !assigned.is_empty() => {}
        }
    }
}

async fn is_our_turn(phone: &Arc<Phone>) -> bool {
    let mut is_ours = phone.is_serving() && phone.log.has_leader();
    for node in phone.log.reachable().into_iter().filter(|node| *node < phone.log.node()) {
        is_ours = is_ours && phone.ask(node, Question::IsServing).await != Some(true);
    }
    is_ours
}

fn start(phone: &Arc<Phone>, account: &Uri, first: Assignment) -> watch::Sender<Assignment> {
    let (sender, assignment) = watch::channel(first);
    if phone.config.trust_challenges {
        phone.spawn(follow_registrar(Arc::clone(phone), account.clone(), assignment.clone()));
    }
    phone.spawn_dialog(keep(Arc::clone(phone), account.clone(), assignment));
    sender
}

/// A registrar may also call the nodes that have not registered. The one that has keeps the address
/// that it uses.
async fn follow_registrar(
    phone: Arc<Phone>,
    account: Uri,
    mut assignment: watch::Receiver<Assignment>,
) {
    while assignment.has_changed().is_ok() {
        let servers = phone.locate(&account).await;
        let Assignment { credentials, is_our_turn } = assignment.borrow_and_update().clone();
        if let Ok(servers) = servers
            && !is_our_turn
            && assignment.has_changed().is_ok()
        {
            phone.note_registrar(&account, &servers, credentials);
        }
        let _ = timeout(RESOLVE_EVERY, assignment.changed()).await;
    }
}

async fn keep(phone: Arc<Phone>, account: Uri, mut assignment: watch::Receiver<Assignment>) {
    let mut pause = PAUSE_MIN;
    while !phone.hang_up.is_cancelled() && assignment.wait_for(|it| it.is_our_turn).await.is_ok() {
        let began = Instant::now();
        let credentials = assignment.borrow().credentials.clone();
        let Err(cause) = register(&phone, &account, &credentials, &mut assignment).await else {
            phone.registration_states.remove(&account);
            continue;
        };
        phone.note_registration(&account, Err(&cause));
        tracing::warn!(registrar = account.host, cause, "registration failed");
        UNREGISTERED.occurred(
            &account.host,
            format_args!("The registration at {} keeps failing: {cause}", account.host),
        );
        metrics::counter!("stoa_sip_registration_failures_total").increment(1);

        pause = if began.elapsed() > PAUSE_MAX { PAUSE_MIN } else { pause };
        // A corrected password is tried at once.
        let _ = timeout(pause, assignment.wait_for(|it| it.credentials != credentials)).await;
        if !assignment.borrow().is_our_turn {
            phone.registration_states.remove(&account);
        }
        pause = PAUSE_MAX.min(pause * 2);
    }
}

/// Stays registered until it is another node's turn, or the account has other credentials.
async fn register(
    phone: &Arc<Phone>,
    account: &Uri,
    credentials: &Credentials,
    assignment: &mut watch::Receiver<Assignment>,
) -> Result<(), String> {
    let servers = phone.locate(account).await.map_err(|error| error.to_string())?;
    let (flow, spares) =
        phone.first_and_spares(&servers).await.map_err(|error| error.to_string())?;
    phone.note_registrar(account, &servers, credentials.clone());
    let tag = random_token();
    let mut inbox = phone.open_inbox(&tag).ok_or("the node has too many calls")?;
    let end = phone.local_end(&flow, tag);
    let call_id = random_token();
    let trace = phone.trace_registration(account, &call_id);
    let mut registration = Registration::start(
        end,
        flow,
        &spares,
        call_id,
        account,
        credentials.clone(),
        Duration::ZERO,
    );

    let began = Instant::now();
    let mut keep_alive = interval_at(began + KEEP_ALIVE_EVERY, KEEP_ALIVE_EVERY);
    let mut is_registered = false;
    let mut is_withdrawing = false;
    loop {
        while let Some(output) = registration.poll_output() {
            match output {
                RegistrationOutput::Network(request) => inbox.perform(request),
                RegistrationOutput::Registered | RegistrationOutput::Failed(_)
                    if is_withdrawing =>
                {
                    return Ok(());
                }
                RegistrationOutput::Registered if is_registered => {}
                RegistrationOutput::Registered => {
                    is_registered = true;
                    phone.note_registration(account, Ok(()));
                    UNREGISTERED.clear(&account.host);
                    tracing::info!(registrar = account.host, "registered");
                }
                RegistrationOutput::Failed(status) => return Err(trace.explain(&status)),
            }
        }

        let timeout = registration.next_timeout();
        let is_outdated = |it: &Assignment| !it.is_our_turn || it.credentials != *credentials;
        let outdated =
            async { assignment.wait_for(is_outdated).await.is_ok_and(|it| it.is_our_turn) };
        tokio::select! {
            arrival = inbox.next() => registration.handle_arrival(&arrival, began.elapsed()),
            () = sleep_until(began + timeout.unwrap_or_default()), if timeout.is_some() => {
                registration.handle_timeout(began.elapsed());
            }
            _ = keep_alive.tick() => phone.send(registration.flow(), PING.to_vec()),
            is_still_ours = outdated, if !is_withdrawing => {
                // The next registration replaces this one, so calls arrive meanwhile.
                if is_still_ours {
                    return Ok(());
                }
                is_withdrawing = true;
                registration.withdraw(began.elapsed());
            }
        }
    }
}

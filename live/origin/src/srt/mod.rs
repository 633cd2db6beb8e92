//! SRT ingest: one UDP port, demultiplexed to a task for each caller. The protocol is in
//! [`live_core::srt`].
//!
//! Codemap: `socket` the port; `callers` their table and its limits; `connection` one caller, from
//! its admission to its end.

mod callers;
mod connection;
mod socket;

use std::{io, net::SocketAddr, sync::Arc};

use futures_util::future::BoxFuture;
use live_core::srt::{ConnectRequest, Listener, Rejection, Route};
use platform_runtime::spawn;
use tokio::{sync::Semaphore, task::JoinSet};

use self::{
    callers::Callers,
    socket::{Path, Socket},
};
use crate::{StreamRegistry, clock::Clock};

/// The settings of the SRT listener. It holds a secret, and so is not `Debug`.
pub struct Config {
    /// Random bytes, from which cookies are made.
    pub secret: [u8; 32],
    /// What every caller must encrypt with; `None`: none may encrypt.
    pub passphrase: Option<String>,
    /// Most callers from one address, those just rejected included; 0: any number.
    pub per_address_max: usize,
}

/// A bound SRT port.
pub struct SrtServer {
    listener: Listener,
    callers: Callers,
    context: Arc<ServerContext>,
    tasks: JoinSet<()>,
}

/// What the tasks of all callers use.
struct ServerContext {
    socket: Socket,
    registry: StreamRegistry,
    clock: Clock,
    passphrase: Option<String>,
    /// One permit: guesses of the passphrase take one core at most.
    key_derivations: Semaphore,
}

impl SrtServer {
    /// Opens the port.
    ///
    /// # Errors
    /// It cannot be bound.
    pub async fn bind(
        address: SocketAddr,
        registry: StreamRegistry,
        config: Config,
    ) -> io::Result<Self> {
        let context = ServerContext {
            socket: Socket::bind(address).await?,
            registry,
            clock: Clock::start(),
            passphrase: config.passphrase,
            key_derivations: Semaphore::new(1),
        };
        Ok(Self {
            listener: Listener::new(&config.secret),
            callers: Callers::new(config.per_address_max),
            context: Arc::new(context),
            tasks: JoinSet::new(),
        })
    }

    /// Serves publishers. Ends when dropped, and every connection with it.
    ///
    /// The future is boxed so that the server is compiled here, and not in each caller.
    pub fn serve(self) -> BoxFuture<'static, ()> {
        Box::pin(self.receive())
    }

    async fn receive(mut self) {
        let mut buffer = vec![0; usize::from(u16::MAX)];
        loop {
            tokio::select! {
                received = self.context.socket.receive(&mut buffer) => {
                    // An error is the echo of a datagram that could not be delivered.
                    let Ok((path, datagrams)) = received else { continue };
                    for datagram in datagrams {
                        self.handle_datagram(path, datagram);
                    }
                }
                Some(_) = self.tasks.join_next() => self.callers.remove_ended(),
            }
        }
    }

    fn handle_datagram(&mut self, path: Path, datagram: &[u8]) {
        let is_valid = match self.listener.route(self.context.clock.now(), path.remote, datagram) {
            Route::Reply(reply) => {
                self.context.socket.send(path, &reply);
                true
            }
            Route::Connect(request) => {
                if !self.callers.forward(path.remote, request.socket(), datagram) {
                    self.connect(path, request);
                }
                true
            }
            Route::Connection(socket) => self.callers.forward(path.remote, socket, datagram),
            Route::Invalid => false,
        };

        if !is_valid {
            metrics::counter!("stoa_srt_packets_invalid_total").increment(1);
        }
    }

    fn connect(&mut self, path: Path, request: ConnectRequest) {
        match self.callers.insert(path.remote, request.socket()) {
            Some(datagrams) => {
                let context = Arc::clone(&self.context);
                self.tasks
                    .spawn(spawn::boxed(connection::serve(context, path, request, datagrams)));
            }
            None => self.context.socket.send(path, &request.reject(Rejection::Overloaded)),
        }
    }
}

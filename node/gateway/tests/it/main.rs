//! Gateway integration tests over real sockets, with an independent WebSocket client and a fake
//! node.

#[cfg(test)]
mod client;
#[cfg(test)]
mod http;
#[cfg(test)]
mod im;
#[cfg(test)]
mod node_api;
#[cfg(test)]
mod session;

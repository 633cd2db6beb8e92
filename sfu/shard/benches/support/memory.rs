//! In-memory benchmark case: server and client are threads of a dedicated process, joined by a
//! memory socket.

use sfu_shard::memory_socket;

use super::{
    client::{self, Transport},
    role::Role,
    run::Row,
    say,
    serve::{self, Endpoint, Engine},
};

pub(crate) fn run(words: &[&str]) {
    let row = Row::parse(words).unwrap();
    let (own, other) = memory_socket::pair();
    let engine = Engine::start(&row.engine, row.bwe, row.content, Endpoint::Wire(own));
    let way = Transport::wire(other, engine.waker());
    let (mut server, lines) = Role::local();
    std::thread::spawn(move || serve::run(engine, &lines));
    let (mut client, lines) = Role::local();
    let (content, subscribers) = (row.content, row.subscribers);
    std::thread::spawn(move || client::run(way, content, subscribers, &lines));
    server.receive("ready").unwrap();
    match row.measure(&mut server, &mut client) {
        Some(text) => say(&format!("row {text}")),
        None => return,
    }
    // Ended from outside: media threads that run while a process ends by itself can abort it.
    loop {
        std::thread::park();
    }
}

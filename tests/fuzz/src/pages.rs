//! What a recorded page can make its browser send: proxy requests and DevTools messages.

use tokio::{io, runtime::Builder};

/// The beginning of a connection to the SOCKS proxy.
///
/// # Panics
/// The proxy answers anything but its one method, or accepts another version.
pub fn proxy_request(data: &[u8]) {
    let runtime = Builder::new_current_thread().build().expect("a runtime");
    let mut client = io::join(data, Vec::new());
    let target = runtime.block_on(media_tasks::pages::socks_handshake(&mut client));
    assert!(matches!(client.writer()[..], [] | [5, 0]));
    assert!(target.is_err() || data.starts_with(&[5]));
}

/// Messages of the browser, one a line.
///
/// # Panics
/// A command has no method, or the id of another.
pub fn devtools(data: &[u8]) {
    let commands = media_tasks::pages::devtools_commands(data.split(|byte| *byte == b'\n'));
    assert!(!commands.is_empty());
    for (id, command) in (1..).zip(&commands) {
        assert!(command["id"] == id && command["method"].is_string(), "{command}");
    }
}

//! The syntax of `rtc.stun_servers`.

use std::net::SocketAddr;

use anyhow::ensure;

/// Refuses an entry of `rtc.stun_servers` that is not `HOST:PORT`. It asks nobody.
pub(super) fn check(servers: &[String]) -> anyhow::Result<()> {
    let is_name_and_port = |(name, port): (&str, &str)| {
        let is_name =
            name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte));
        is_name && !name.is_empty() && port.parse::<u16>().is_ok()
    };
    for server in servers {
        let is_valid = server.parse::<SocketAddr>().is_ok()
            || server.split_once(':').is_some_and(is_name_and_port);
        ensure!(
            is_valid,
            "rtc.stun_servers has {server:?}, which is not HOST:PORT such as stun.example.org:3478"
        );
    }
    Ok(())
}

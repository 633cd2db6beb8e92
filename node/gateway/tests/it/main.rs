//! Tests of chat behind the gateway, over real sockets.

#[cfg(test)]
mod im;

//! Fuzz target for joining a cluster: tokens, addresses and the messages of both sides.

use cluster_admin::join::{
    Token, parse_address, parse_ttl,
    protocol::{Applicant, Request, Response, decode, encode},
};

/// Whatever is read is read alike after it was written again.
pub fn readers(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    if let Ok(token) = text.parse::<Token>() {
        assert!(token.reveal().parse::<Token>().is_ok_and(|again| again == token));
    }
    if let Ok(address) = parse_address(&text) {
        assert_eq!(parse_address(&address).ok(), Some(address));
    }
    let _ = parse_ttl(&text);
    if let Some(request) = decode::<Request>(data) {
        let _ = request.applicant.as_ref().map(Applicant::is_well_formed);
        assert!(decode(&encode(&request)) == Some(request));
    }
    if let Some(response) = decode::<Response>(data) {
        assert!(decode(&encode(&response)) == Some(response));
    }
}

//! Tests of the guard, against servers of their own on the loopback interface.

use media_model::FaultKind;
use reqwest::Method;
use tokio::net::TcpListener;

use super::{Clients, check, fault_of, parse};

#[tokio::test]
async fn a_private_address_is_refused_however_it_is_written() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    for host in ["127.0.0.1", "localhost", "2130706433", "0x7f.1", "[::ffff:127.0.0.1]"] {
        let url = format!("HTTP://{host}:{port}/?secret");
        assert!(check(&url, true).await.is_ok(), "{host}");
        assert!(check(&url, false).await.unwrap_err().message.contains("private"), "{host}");
        let client = Clients::default().get(false).unwrap();
        let fault = match client.request(Method::GET, parse(&url).unwrap()) {
            Ok(request) => fault_of(&request.send().await.unwrap_err()),
            Err(fault) => fault,
        };
        assert!(fault.message.contains("private") && !fault.message.contains("secret"), "{host}");
    }
}

#[test]
fn only_http_is_taken() {
    for text in ["", "example.org/a.mp4", "file:///a.mp4", "ftp://example.org/a", "http://"] {
        assert_eq!(parse(text).unwrap_err().kind, FaultKind::SourceRefused, "{text}");
    }
    assert!(parse(" https://example.org/a b.mp4\n").is_ok());
}

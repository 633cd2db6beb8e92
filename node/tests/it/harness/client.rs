//! HTTP requests to a node, through its real server on a connection in memory.

use std::net::{IpAddr, SocketAddr};

use axum::{
    body::{Body, to_bytes},
    http::{self, HeaderMap, HeaderName},
};
use bytes::Bytes;
use futures_util::future::LocalBoxFuture;
use hyper_util::rt::TokioIo;
use serde_json::Value;
use tokio::io::DuplexStream;
use tokio_tungstenite::{
    WebSocketStream,
    tungstenite::{self, client::IntoClientRequest as _},
};

use super::{Node, sign, within};

/// Where clients come from unless a test says otherwise (RFC 5737).
const USUAL_ADDRESS: [u8; 4] = [192, 0, 2, 1];
const CLIENT_PORT: u16 = 50_000;

/// One caller of one node.
#[derive(Clone)]
pub(crate) struct Client {
    node: Node,
    credential: Credential,
    address: IpAddr,
}

#[derive(Clone)]
enum Credential {
    None,
    Token(String),
    /// Signed for each request, so that the caller outlasts any time that passes.
    Claims(Value),
}

impl Client {
    pub(super) fn new(node: Node) -> Self {
        Self { node, credential: Credential::None, address: USUAL_ADDRESS.into() }
    }

    /// The same caller with this bearer token.
    pub(crate) fn with_token(&self, token: &str) -> Self {
        Self { credential: Credential::Token(token.to_owned()), ..self.clone() }
    }

    /// The same caller with fresh tokens of these claims.
    pub(crate) fn with_claims(&self, claims: Value) -> Self {
        Self { credential: Credential::Claims(claims), ..self.clone() }
    }

    /// The same caller at another IP address.
    pub(crate) fn with_address(&self, address: &str) -> Self {
        Self { address: address.parse().unwrap(), ..self.clone() }
    }

    /// The same caller at another node.
    pub(crate) fn at(&self, node: &Node) -> Self {
        Self { node: node.clone(), ..self.clone() }
    }

    /// The bearer token, if the caller has one.
    pub(crate) fn token(&self) -> Option<String> {
        match &self.credential {
            Credential::None => None,
            Credential::Token(token) => Some(token.clone()),
            Credential::Claims(claims) => {
                // A user's token without a date would be refused after any revocation.
                let mut claims = claims.clone();
                if claims["im"] == true && claims["iat"].is_null() && claims["nbf"].is_null() {
                    claims["iat"] = (super::now_ms() / 1_000).into();
                }
                Some(sign(claims))
            }
        }
    }

    pub(crate) fn get(&self, path: &str) -> Request {
        self.request("GET", path, Value::Null)
    }

    pub(crate) fn post(&self, path: &str, body: Value) -> Request {
        self.request("POST", path, body)
    }

    pub(crate) fn put(&self, path: &str, body: Value) -> Request {
        self.request("PUT", path, body)
    }

    pub(crate) fn patch(&self, path: &str, body: Value) -> Request {
        self.request("PATCH", path, body)
    }

    pub(crate) fn delete(&self, path: &str) -> Request {
        self.request("DELETE", path, Value::Null)
    }

    /// A request with a JSON body, or with none for `null`. `path` may be a whole URL of the node.
    pub(crate) fn request(&self, method: &str, path: &str, body: Value) -> Request {
        let url = self.node.url();
        let mut message = http::Request::new(Bytes::new());
        *message.method_mut() = method.parse().unwrap();
        *message.uri_mut() = path.strip_prefix(&url).unwrap_or(path).parse().unwrap();

        let mut request = Request { client: self.clone(), message };
        request = request.header("host", url.trim_start_matches("http://"));
        if let Some(token) = self.token() {
            request = request.header("authorization", &format!("Bearer {token}"));
        }
        if body.is_null() { request } else { request.body("application/json", body.to_string()) }
    }

    /// Opens a WebSocket, without the caller's token. A refusal is the node's HTTP response.
    pub(crate) async fn websocket(
        &self,
        path: &str,
        subprotocol: Option<&str>,
    ) -> Result<WebSocketStream<DuplexStream>, Response> {
        let url = self.node.url().replacen("http", "ws", 1) + path;
        let mut request = url.into_client_request().unwrap();
        if let Some(subprotocol) = subprotocol {
            request.headers_mut().insert("sec-websocket-protocol", subprotocol.parse().unwrap());
        }

        let handshake = tokio_tungstenite::client_async(request, self.connect().unwrap());
        match within("a WebSocket to open", handshake).await {
            Ok((socket, _)) => Ok(socket),
            Err(tungstenite::Error::Http(refusal)) => {
                let (head, body) = refusal.into_parts();
                Err(Response::new(head, body.unwrap_or_default().into()))
            }
            Err(error) => panic!("the WebSocket did not open: {error}"),
        }
    }

    /// Opens a connection and sends nothing yet.
    pub(crate) fn connect(&self) -> anyhow::Result<DuplexStream> {
        self.node.connect(SocketAddr::new(self.address, CLIENT_PORT))
    }
}

/// A request, which is sent when it is awaited.
#[must_use = "a request is sent when it is awaited"]
pub(crate) struct Request {
    client: Client,
    message: http::Request<Bytes>,
}

impl Request {
    /// Sets a header.
    pub(crate) fn header(mut self, name: &str, value: &str) -> Self {
        let name: HeaderName = name.parse().unwrap();
        self.message.headers_mut().insert(name, value.parse().unwrap());
        self
    }

    /// Sets a body that is not JSON.
    pub(crate) fn body(mut self, content_type: &str, body: impl Into<Bytes>) -> Self {
        *self.message.body_mut() = body.into();
        self.header("content-type", content_type)
    }

    /// Sends a request that must succeed, and returns the response's JSON.
    pub(crate) fn ok(self) -> LocalBoxFuture<'static, Value> {
        Box::pin(async move {
            let name = self.name();
            let response = self.await;
            let is_success = (200..300).contains(&response.status);
            assert!(is_success, "{name}: {} {}", response.status, response.text());
            response.json
        })
    }

    /// Sends a request that must fail, and returns the status and Stoa's error code.
    pub(crate) fn refused(self) -> LocalBoxFuture<'static, (u16, u64)> {
        Box::pin(async move {
            let name = self.name();
            let response = self.await;
            let code = response.json["code"].as_u64();
            let refusal =
                code.filter(|_| response.status >= 400).map(|code| (response.status, code));
            refusal.unwrap_or_else(|| panic!("{name}: {} {}", response.status, response.text()))
        })
    }

    /// Sends a request to a node that may not answer.
    pub(super) async fn try_send(self) -> anyhow::Result<Response> {
        let stream = TokioIo::new(self.client.connect()?);
        let (mut sender, connection) = hyper::client::conn::http1::handshake(stream).await?;
        tokio::spawn(connection);

        let (head, body) = sender.send_request(self.message.map(Body::from)).await?.into_parts();
        Ok(Response::new(head, to_bytes(Body::new(body), usize::MAX).await?))
    }

    fn name(&self) -> String {
        format!("{} {}", self.message.method(), self.message.uri())
    }
}

impl IntoFuture for Request {
    type Output = Response;
    type IntoFuture = LocalBoxFuture<'static, Response>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move {
            let name = self.name();
            within(&name, self.try_send()).await.unwrap_or_else(|error| panic!("{name}: {error}"))
        })
    }
}

/// A node's whole response.
#[derive(Debug)]
pub(crate) struct Response {
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
    /// The body as JSON, or `null` if it is something else.
    pub(crate) json: Value,
}

impl Response {
    fn new(head: http::response::Parts, body: Bytes) -> Self {
        let json = serde_json::from_slice(&body).unwrap_or_default();
        Self { status: head.status.as_u16(), headers: head.headers, body, json }
    }

    pub(crate) fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).map(|value| value.to_str().unwrap())
    }
}

//! Tests of the typed endpoint, through a router.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use axum::{
    Json,
    body::{Body, to_bytes},
    extract::{FromRequestParts, Request, State},
    http::request::Parts,
    response::{IntoResponse as _, Response},
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value, json};
use tower::ServiceExt as _;

use super::{
    Anonymous, ApiRequest, Content, Created, Endpoint, Endpoints, PathParameters, Right, Upload,
    path_parameter,
};
use crate::Error;

/// The name in the header `User`.
struct User(String);

/// Counts the runs of handlers.
type Runs = Arc<AtomicUsize>;

#[derive(Serialize, JsonSchema)]
struct Shelf {
    owner: String,
    colour: Option<String>,
}

const OWNER: Right<User> = Right::new("to be the owner", |user, parts| {
    let is_owner = path_parameter(parts, "owner")? == user.0;
    if is_owner { Ok(()) } else { Err(Error::GrantMissing("owner")) }
});
const CREATE: Endpoint<User> =
    Endpoint::post("/shelves/{owner}", OWNER, "Creates a shelf.").query(&["colour"]);
const MISDECLARED: Endpoint<User> = Endpoint::post("/drawers/{name}", OWNER, "Has no owner.");
const ECHO: Endpoint<Anonymous> = Endpoint::post("/echo", Anonymous::PUBLIC, "Returns the body.")
    .returns(Content::Bytes("text/plain"));

impl FromRequestParts<Runs> for User {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, _: &Runs) -> Result<Self, Error> {
        let name = parts.headers["user"].to_str().unwrap();
        if name.is_empty() { Err(Error::IdentityMissing) } else { Ok(Self(name.to_owned())) }
    }
}

async fn create(
    State(runs): State<Runs>,
    PathParameters(owner): PathParameters<String>,
    request: ApiRequest<User, Json<Shelf>>,
) -> Result<Created<Json<Shelf>>, Error> {
    runs.fetch_add(1, Ordering::Relaxed);
    Ok(Created(Json(Shelf { owner, colour: request.query()?.remove("colour") })))
}

async fn echo(
    _: State<Runs>,
    mut request: ApiRequest<Anonymous, Upload>,
) -> Result<Response, Error> {
    Ok(request.take_body().into_response())
}

fn endpoints() -> Endpoints<Runs> {
    Endpoints::default().serve(CREATE, create).serve(MISDECLARED, create).serve(ECHO, echo)
}

/// The status, the body, and how often `create` ran.
async fn post(path: &str, user: &str, body: &'static str) -> (u16, String, usize) {
    let runs = Runs::default();
    let router = endpoints().with_state(Arc::clone(&runs)).router;
    let request = Request::post(path).header("user", user).body(Body::from(body)).unwrap();
    let response = router.oneshot(request).await.unwrap();

    let status = response.status().as_u16();
    let body = to_bytes(response.into_body(), usize::MAX).await.unwrap();
    (status, String::from_utf8(body.into()).unwrap(), runs.load(Ordering::Relaxed))
}

#[tokio::test]
async fn a_caller_with_the_right_reaches_the_handler() {
    let shelf = r#"{"owner":"ada l","colour":"red"}"#.to_owned();
    assert_eq!(post("/shelves/ada%20l?colour=red", "ada l", "").await, (201, shelf, 1));
}

#[tokio::test]
async fn path_body_caller_and_right_are_refused_in_this_order_before_the_handler() {
    for (path, user, body, cause, expected_runs) in [
        ("/shelves/%FF?color=red", "", "[]", "percent-encoding", 0),
        ("/shelves/ada?color=red", "", "[]", "not a JSON object", 0),
        ("/shelves/ada?color=red", "", "{}", "IdentityMissing", 0),
        ("/shelves/ada?color=red", "bob", "{}", "GrantMissing", 0),
        ("/shelves/ada?color=red", "ada", "{}", "did you mean colour", 1),
    ] {
        let (_, problem, runs) = post(path, user, body).await;
        assert!(problem.contains(cause), "{cause}: {problem}");
        assert_eq!(runs, expected_runs, "{cause}");
    }
}

#[tokio::test]
async fn nobody_has_a_right_that_asks_for_a_parameter_which_the_path_lacks() {
    let (status, _, runs) = post("/drawers/ada", "ada", "").await;
    assert_eq!((status, runs), (500, 0));
}

#[tokio::test]
async fn an_upload_reaches_the_handler_unread() {
    assert_eq!(post("/echo", "", "no JSON").await, (200, "no JSON".to_owned(), 0));
}

#[test]
fn the_description_has_the_types_of_the_handler() {
    let operations = endpoints().operations;
    let mut schemas = Map::new();
    let mut describe = |content: Content| content.describe(&mut schemas).unwrap();

    let shelf =
        json!({ "application/json": { "schema": { "$ref": "#/components/schemas/Shelf" } } });
    assert_eq!(describe(operations[0].request), shelf);
    assert_eq!(describe(operations[0].response), shelf);
    assert!(operations[0].creates && operations[0].right.needs_token);

    assert!(describe(operations[2].request)["application/octet-stream"].is_object());
    assert!(describe(operations[2].response)["text/plain"].is_object());
    assert!(!operations[2].creates && !operations[2].right.needs_token);

    // Generators of clients refuse `true` as a schema.
    assert!(describe(Content::json::<Value>())["application/json"]["schema"].is_object());
    assert_eq!(schemas["Shelf"]["required"], json!(["owner"]));
}

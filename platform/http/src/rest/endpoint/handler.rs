//! Erases the types of a handler at once. axum makes kilobytes of code for each type of handler, so
//! it sees only one.

use std::{fmt, sync::Arc};

use axum::{
    Router,
    extract::{FromRef, FromRequestParts, Request, State},
    http::Method,
    response::{IntoResponse, Response},
    routing::{MethodFilter, on},
};
use futures_util::future::BoxFuture;

use super::{ApiRequest, Content, Endpoint, OperationSpec, RequestBody, ResponseBody};
use crate::Error;

type Respond<S> = dyn Fn(S, Request) -> BoxFuture<'static, Response> + Send + Sync;
type BoundHandler = Arc<dyn Fn(Request) -> BoxFuture<'static, Response> + Send + Sync>;

/// A function that serves an [`Endpoint<C>`] in a service with the state `S`. `Signature` only
/// tells the two forms apart:
///
/// - `async fn(State<T>, ApiRequest<C, B>) -> Result<R, E>`
/// - `async fn(State<T>, P, ApiRequest<C, B>) -> Result<R, E>`
///
/// `T` is the state or a part of it, `B` a [`RequestBody`], and `R` a [`ResponseBody`]. `P` is an
/// extractor that needs no state, usually [`PathParameters`](crate::rest::PathParameters), or a
/// tuple of them.
#[diagnostic::on_unimplemented(
    message = "this function cannot serve an `Endpoint<{C}>` with the state `{S}`",
    note = "it must be `async fn(State<_>, [PathParameters<_>,] ApiRequest<{C}, _>) -> Result<_, _>`",
    note = "its future must be `Send`, and its response a `ResponseBody`"
)]
pub trait Handler<S, C, Signature> {
    /// The route, with the bodies of the signature in its description.
    fn erase(self, endpoint: Endpoint<C>) -> UnboundRoute<S>;
}

/// A route that still lacks the state `S`.
#[derive(Clone)]
pub struct UnboundRoute<S> {
    pub(super) operation: OperationSpec,
    respond: Arc<Respond<S>>,
}

impl<F, Work, S, T, C, P, B, R, E> Handler<S, C, (T, P, B, R, E)> for F
where
    F: Fn(State<T>, P, ApiRequest<C, B>) -> Work + Copy + Send + Sync + 'static,
    Work: Future<Output = Result<R, E>> + Send,
    S: Send + Sync + 'static,
    T: FromRef<S>,
    C: FromRequestParts<S, Rejection = Error> + Send + 'static,
    P: FromRequestParts<()> + Send,
    B: RequestBody,
    R: ResponseBody,
    E: IntoResponse,
{
    fn erase(self, endpoint: Endpoint<C>) -> UnboundRoute<S> {
        let respond = move |state: S, request: Request| -> BoxFuture<'static, Response> {
            Box::pin(async move {
                let (path, request) = match extract::<P>(request).await {
                    Ok(extracted) => extracted,
                    Err(refusal) => return *refusal,
                };
                let request = match ApiRequest::admit(&endpoint, &state, request, B::IS_JSON).await
                {
                    Ok(request) => request.with_body_kind(),
                    Err(refusal) => return refusal.into_response(),
                };
                let work = self(State(T::from_ref(&state)), path, request);
                work.await.into_response()
            })
        };
        let operation = with_bodies(endpoint.operation, B::CONTENT, R::CONTENT, R::CREATES);
        UnboundRoute { operation, respond: Arc::new(respond) }
    }
}

impl<F, Work, S, T, C, B, R, E> Handler<S, C, (T, B, R, E)> for F
where
    F: Fn(State<T>, ApiRequest<C, B>) -> Work + Copy + Send + Sync + 'static,
    Work: Future<Output = Result<R, E>> + Send,
    S: Send + Sync + 'static,
    T: FromRef<S>,
    C: FromRequestParts<S, Rejection = Error> + Send + 'static,
    B: RequestBody,
    R: ResponseBody,
    E: IntoResponse,
{
    fn erase(self, endpoint: Endpoint<C>) -> UnboundRoute<S> {
        let handler =
            move |state: State<T>, (): (), request: ApiRequest<C, B>| self(state, request);
        Handler::<S, C, (T, (), B, R, E)>::erase(handler, endpoint)
    }
}

impl<S: Clone + Send + Sync + 'static> UnboundRoute<S> {
    pub(super) fn bind(self, state: S) -> BoundHandler {
        Arc::new(move |request| (self.respond)(state.clone(), request))
    }
}

impl<S> fmt::Debug for UnboundRoute<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.operation.method, self.operation.path)
    }
}

/// The only place where axum gets a handler.
pub(super) fn mount(router: Router, operation: &OperationSpec, handler: BoundHandler) -> Router {
    let handler = move |request: Request| handler(request);
    router.route(operation.path, on(method_filter(operation.method), handler))
}

/// A method by its name in capitals.
fn method_filter(name: &str) -> MethodFilter {
    let method = Method::try_from(name).ok();
    method.and_then(|method| method.try_into().ok()).unwrap_or(MethodFilter::GET)
}

async fn extract<P: FromRequestParts<()>>(request: Request) -> Result<(P, Request), Box<Response>> {
    let (mut parts, body) = request.into_parts();
    match P::from_request_parts(&mut parts, &()).await {
        Ok(extracted) => Ok((extracted, Request::from_parts(parts, body))),
        Err(refusal) => Err(Box::new(refusal.into_response())),
    }
}

/// What the declaration says of a body overrides what the handler's type does.
const fn with_bodies(
    mut operation: OperationSpec,
    request: Content,
    response: Content,
    creates: bool,
) -> OperationSpec {
    if matches!(operation.request, Content::None) {
        operation.request = request;
    }
    if matches!(operation.response, Content::None) {
        operation.response = response;
    }
    operation.creates = creates;
    operation
}

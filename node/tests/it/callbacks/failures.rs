//! A back end that gives no usable answer, and the circuit breaker.

use std::{convert::Infallible, time::Duration};

use axum::{body::Body, response::Response};
use bytes::Bytes;
use futures_util::{future::join_all, stream};
use serde_json::{Value, json};
use tokio::{net::TcpSocket, time::Instant};

use super::support::{NO_ADVERTISING, asking, config, moderate, reviewed_by, status};
use crate::{
    chat::support::{
        ADA_AND_BOB, MOMENT, assert_says, number, online, received, rows, send, texts,
    },
    harness::{Answer, HOUR, SECOND, StandIn, World, pass, simulate, text},
};

/// The default of `timeout_ms`.
const TIMEOUT: Duration = Duration::from_millis(2_000);
const TIMED_OUT: &str = "no complete answer within 2000 ms";

fn raw(body: impl Into<Body>) -> Answer {
    Answer::with(Response::new(body.into()))
}

/// Checks `on_failure = "open"` and the default with an address whose calls fail after `delay`.
async fn fails_open_or_closed(world: &World, url: &str, delay: Duration, cause: &str) {
    let node = world.node(config(json!({}))).await;
    let [ada, _] = online(&node, ["ada", "bob"]).await;

    for policy in ["open", "closed"] {
        let mut address = json!({ "name": policy, "url": url, "kinds": ["message"] });
        if policy == "open" {
            address["on_failure"] = policy.into();
        }
        node.reload(config(json!({ "before": [address] }))).await;

        let began = Instant::now();
        let mut replies = join_all((0..5).map(|_| ada.ask(send("bob", "hello")))).await;
        assert!(began.elapsed() >= delay);
        replies.push(ada.ask(send("bob", "hello")).await);
        assert!(began.elapsed() < delay + MOMENT, "the sixth message does not wait");

        for reply in replies {
            assert_eq!(reply.is_ok(), policy == "open", "{reply:?}");
            if let Err(error) = reply {
                assert_eq!(error["name"], "CallbackUnavailable");
                assert!(number(&error["retryAfterMs"]) > 0, "{error}");
            }
        }

        let status = status(&node).await;
        let address = &status["before"][0];
        let counts = json!([address["failed"], address["skipped"], address["breaker"]]);
        assert_eq!(counts, json!(["5", "1", "open"]));
        let call = rows(&status["calls"]).iter().find(|call| call["name"] == policy).unwrap();
        assert_says(&call["cause"], cause);
    }
}

#[test]
fn a_silent_back_end_fails_at_the_timeout_and_is_skipped_after_five_failures() {
    simulate(async |world| {
        let backend = StandIn::start(|_| Answer::status(204).after(HOUR)).await;
        fails_open_or_closed(world, backend.url(), TIMEOUT, TIMED_OUT).await;
    });
}

#[test]
fn a_back_end_that_answers_a_byte_at_a_time_fails_at_the_timeout() {
    simulate(async |world| {
        let drip = |()| async {
            pass(TIMEOUT / 3).await;
            Some((Ok::<_, Infallible>(" "), ()))
        };
        let backend =
            StandIn::start(move |_| raw(Body::from_stream(stream::unfold((), drip)))).await;
        fails_open_or_closed(world, backend.url(), TIMEOUT, TIMED_OUT).await;
    });
}

#[test]
fn a_back_end_whose_port_is_closed_fails_at_once() {
    simulate(async |world| {
        // Bound, so that no other program has the port, but not listening.
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let url = format!("http://{}/", socket.local_addr().unwrap());
        fails_open_or_closed(world, &url, Duration::ZERO, "no connection: Connection refused")
            .await;
    });
}

#[test]
fn a_back_end_that_answers_500_fails() {
    simulate(async |world| {
        let backend = StandIn::start(|_| Answer::status(500)).await;
        fails_open_or_closed(world, backend.url(), Duration::ZERO, "status 500").await;
    });
}

#[test]
fn a_back_end_that_answers_no_json_fails() {
    simulate(async |world| {
        let backend = StandIn::start(|_| raw("<html>OK</html>")).await;
        fails_open_or_closed(world, backend.url(), Duration::ZERO, "not a JSON object").await;
    });
}

#[test]
fn a_back_end_that_answers_ten_megabytes_fails() {
    simulate(async |world| {
        let body = Bytes::from(format!(r#"{{"message":"{}"}}"#, "x".repeat(10 << 20)));
        let backend = StandIn::start(move |_| raw(body.clone())).await;
        fails_open_or_closed(world, backend.url(), Duration::ZERO, "larger than").await;
    });
}

#[test]
fn an_answer_that_may_be_a_refusal_never_passes_an_address_that_fails_closed() {
    simulate(async |world| {
        let without_allow =
            |_: &_| Answer::json(json!({ "code": "E42", "message": "no advertising" }));
        let (node, backend) = reviewed_by(world, without_allow).await;
        let [ada, bob] = online(&node, ["ada", "bob"]).await;

        let error = ada.refused(send("bob", "spam")).await;
        assert_eq!(error["name"], "CallbackRefused");
        assert_eq!(error["message"], NO_ADVERTISING);
        backend.answer(|_| Answer::json(json!({})));
        assert_eq!(ada.refused(send("bob", "spam")).await["name"], "CallbackRefused");
        let undecided: [fn() -> Answer; 4] = [
            || raw(""),
            || Answer::json(json!({ "allow": Value::Null })),
            || Answer::status(202),
            || raw(r#"{"allow":false,"allow":true}"#),
        ];
        for answer in undecided {
            backend.answer(move |_| answer());
            assert_eq!(ada.refused(send("bob", "spam")).await["name"], "CallbackUnavailable");
        }
        backend.answer(|_| Answer::json(json!({ "code": 0, "message": "ok" })));
        ada.send("bob", "hello").await;

        node.reload(config(asking(&backend, "open"))).await;
        backend.answer(|_| {
            Answer::json(json!({ "code": 0, "message": "ok", "content": text("****") }))
        });
        ada.send("bob", "darn").await;
        assert_eq!(texts(&received(&bob, ADA_AND_BOB, 2).await), json!(["hello", "****"]));
    });
}

#[test]
fn the_breaker_closes_by_a_trial_after_five_seconds_which_asks_about_the_failed_message_again() {
    simulate(async |world| {
        let (node, backend) = reviewed_by(world, |_| Answer::status(503)).await;
        let [ada, bob] = online(&node, ["ada", "bob"]).await;
        let request = send("bob", "darn");
        for _ in 0..5 {
            ada.refused(request.clone()).await;
        }

        backend.answer(moderate);
        pass(5 * SECOND - MOMENT).await;
        let error = ada.refused(request.clone()).await;
        let wait = Duration::from_millis(number(&error["retryAfterMs"]));
        assert!(wait <= MOMENT, "{error}");
        pass(MOMENT).await;
        ada.ok(request).await;

        assert_eq!(texts(&received(&bob, ADA_AND_BOB, 1).await), json!(["****"]));
        assert_eq!(backend.calls().len(), 6);
        assert_eq!(status(&node).await["before"][0]["breaker"], "closed");
    });
}

#[test]
fn a_client_error_refuses_its_request_under_either_policy_and_opens_no_breaker() {
    simulate(async |world| {
        let backend = StandIn::start(|call| {
            Answer::status(if call.json.to_string().contains("spam") { 403 } else { 204 })
        })
        .await;
        let node = world.node(config(json!({}))).await;
        let [ada, _] = online(&node, ["ada", "bob"]).await;

        for policy in ["open", "closed"] {
            node.reload(config(asking(&backend, policy))).await;
            for _ in 0..6 {
                assert_eq!(ada.refused(send("bob", "spam")).await["name"], "CallbackRefused");
            }
            ada.send("bob", "hello").await;
        }
    });
}

//! What ends an operator's sessions in a cluster, and what does not.

use serde_json::json;

use super::{add_operator, installer, password_of, sign_in, try_password};
use crate::harness::{Client, MINUTE, Node, Request, pass, simulate};

const SHIFT: &str = "/v1/operators/shift";

/// Signs the operator `shift` in, makes a change, and finds the session ended on every node.
async fn assert_ends_sessions([first, second, third]: &[Node; 3], change: Request) {
    let operator = sign_in(second, "shift").await;
    look(&operator, third).ok().await;

    change.ok().await;
    for node in [third, second, first] {
        assert_eq!(look(&operator, node).refused().await, (401, 1020));
    }
}

fn look(operator: &Client, node: &Node) -> Request {
    operator.at(node).get("/v1/nodes")
}

#[test]
fn a_changed_role_a_disablement_and_a_removal_end_sessions_on_all_nodes_at_once() {
    simulate(async |world| {
        let nodes = world.cluster(json!({})).await;
        let [first, _, third] = &nodes;
        let admin = installer(first);
        add_operator(first, "shift", "admin").await;

        assert_ends_sessions(&nodes, admin.patch(SHIFT, json!({ "role": "viewer" }))).await;

        assert_ends_sessions(&nodes, admin.patch(SHIFT, json!({ "disabled": true }))).await;
        let attempt = try_password(third, "shift", &password_of("shift"));
        assert_eq!(attempt.refused().await, (403, 1022));
        admin.patch(SHIFT, json!({ "disabled": false })).ok().await;

        assert_ends_sessions(&nodes, admin.delete(SHIFT)).await;
    });
}

#[test]
fn a_new_password_needs_the_old_one_and_ends_all_sessions_but_the_own() {
    simulate(async |world| {
        let nodes = world.cluster(json!({})).await;
        let [first, second, _] = &nodes;
        add_operator(first, "shift", "viewer").await;
        let own = sign_in(first, "shift").await;
        let set_password = |old: &str| {
            let passwords = json!({ "oldPassword": old, "password": password_of("shift") });
            own.put("/v1/console/password", passwords)
        };

        assert_eq!(set_password("not the old one").refused().await, (401, 3040));
        assert_ends_sessions(&nodes, set_password(&password_of("shift"))).await;
        look(&own, second).ok().await;
    });
}

#[test]
fn without_a_majority_a_session_still_shows_the_nodes() {
    simulate(async |world| {
        let [first, ..] = world.cluster(json!({})).await;
        add_operator(&first, "on-call", "viewer").await;
        let operator = sign_in(&first, "on-call").await;

        first.cut_off(true);
        look(&operator, &first).ok().await;

        pass(MINUTE / 2).await;
        assert_eq!(first.anonymous().get("/readyz").await.status, 503);
        look(&operator, &first).ok().await;
        first.cut_off(false);
    });
}

#[test]
fn operators_cannot_disable_demote_or_remove_the_last_admin_but_a_key_can() {
    for level_max in [6, 7] {
        simulate(async move |world| {
            let node = world.node(json!({ "level_max": level_max })).await;
            for (name, role) in [("shift", "admin"), ("former", "admin"), ("day", "moderator")] {
                add_operator(&node, name, role).await;
            }
            let last = sign_in(&node, "shift").await;
            let disabling = json!({ "disabled": true });
            last.patch("/v1/operators/former", disabling.clone()).ok().await;

            for request in [
                last.patch(SHIFT, disabling.clone()),
                last.patch(SHIFT, json!({ "role": "moderator" })),
                last.delete("/v1/operators/Shift"),
            ] {
                assert_eq!(request.refused().await, (412, 4005));
            }
            last.delete("/v1/operators/former").ok().await;
            installer(&node).patch(SHIFT, disabling).ok().await;
        });
    }
}

#[test]
fn of_two_admins_who_disable_themselves_at_once_one_stays() {
    simulate(async |world| {
        let [first, second, _] = world.cluster(json!({})).await;
        add_operator(&first, "shift", "admin").await;
        add_operator(&first, "day", "admin").await;
        let shift = sign_in(&first, "shift").await;
        let day = sign_in(&second, "day").await;

        let disable = async |admin: &Client, path: &str| {
            admin.patch(path, json!({ "disabled": true })).await.status
        };
        let mut statuses: [u16; 2] =
            tokio::join!(disable(&shift, SHIFT), disable(&day, "/v1/operators/day")).into();
        statuses.sort_unstable();
        assert_eq!(statuses, [200, 412]);
    });
}

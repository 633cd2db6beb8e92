//! Which node gives a backup, and what the cluster knows of the last one.

use serde_json::json;

use crate::harness::{DAY, SECOND, now_ms, pass, simulate, skip, until};

const CONFIRMED: &str = "x-stoa-backup-confirmed";
const LAST_SUCCESS: &str = "stoa_backup_last_success_timestamp_seconds";

#[test]
fn a_node_that_is_cut_off_gives_a_backup_only_on_request_and_says_what_it_is() {
    simulate(async |world| {
        let [_first, _second, third] = world.cluster(json!({})).await;
        let current = third.operator().get("/v1/backup").await;
        assert_eq!((current.status, current.header(CONFIRMED)), (200, Some("true")));

        third.cut_off(true);
        let refused = third.operator().get("/v1/backup").await;
        assert_eq!(refused.status, 503);
        assert!(refused.text().contains("--without-leader"), "{}", refused.text());

        let stale = third.operator().get("/v1/backup?withoutLeader=true").await;
        assert_eq!((stale.status, stale.header(CONFIRMED)), (200, Some("false")));
    });
}

#[test]
fn every_node_knows_the_age_of_a_backup_that_was_stored_and_not_just_requested() {
    simulate(async |world| {
        let [first, second, _third] = world.cluster(json!({})).await;
        let cluster = until("the cluster's id", async || {
            let status = first.operator().get("/v1/nodes").ok().await;
            status["clusterId"].as_str().map(str::to_owned)
        })
        .await;
        let report = |cluster: &str, index: u64| {
            let body = json!({ "cluster": cluster, "index": index });
            first.operator().post("/v1/backup/stored", body)
        };

        assert_eq!(first.operator().get("/v1/backup").await.status, 200);
        assert_eq!(report("another", 1).await.status, 400);
        assert_eq!(report(&cluster, 1_000_000).await.status, 400);
        assert_eq!(first.metric(LAST_SUCCESS, &[]).await, 0);

        let reported_at = now_ms() / 1_000;
        report(&cluster, 1).ok().await;
        pass(SECOND * 60).await;
        assert!(second.metric(LAST_SUCCESS, &[]).await >= reported_at);
        let health = second.operator().get("/v1/health").ok().await;
        assert!(health["lastBackup"]["ageSeconds"].as_u64().unwrap() >= 60, "{health}");
    });
}

#[test]
fn a_location_whose_backups_have_stopped_is_a_finding_until_it_is_forgotten() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let cluster = until("the cluster's id", async || {
            let status = node.operator().get("/v1/nodes").ok().await;
            status["clusterId"].as_str().map(str::to_owned)
        })
        .await;
        let report = |name: &str| {
            let body =
                json!({ "cluster": cluster, "index": 1, "name": name, "hasRetention": true });
            node.operator().post("/v1/backup/locations", body)
        };
        let health = async || node.operator().get("/v1/health").await.text();

        report("/near").ok().await;
        report("/far").ok().await;
        assert_eq!(report("").await.status, 400);
        assert!(!health().await.contains("backupStopped"));

        skip(DAY * 2).await;
        report("/near").ok().await;
        let told = health().await;
        assert!(told.contains("backup to /far") && !told.contains("/near"), "{told}");

        node.operator().delete("/v1/backup/locations?name=/far").ok().await;
        assert!(!health().await.contains("backupStopped"));
    });
}

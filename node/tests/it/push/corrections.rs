//! Silent pushes that keep a notification and the badge up to date.

use serde_json::{Value, json};

use super::{CHAT, GROUP, Pair, say};
use crate::harness::{SECOND, pass, simulate, text};

#[test]
fn reading_on_another_device_withdraws_the_notification_on_android_and_ios_with_an_exact_badge() {
    simulate(async |world| {
        let pair = Pair::with_fcm(world).await;
        let android = pair.register("android", pair.services.fcm_device()).await;
        let ios = pair.register("ios", pair.services.apns_device()).await;

        say(&pair.ada, GROUP, "in the group").await;
        say(&pair.ada, CHAT, "one").await;
        let seq = say(&pair.ada, CHAT, "two").await;
        for phone in [&android, &ios] {
            assert_eq!(phone.push_with("text", "two").await.data["badge"], 3);
        }

        pair.bob.put(&format!("/v1/conversations/{CHAT}/read"), json!({ "seq": seq })).ok().await;
        for phone in [&android, &ios] {
            let shown = phone.push_with("text", "two").await;
            let withdrawal = phone.push_with("action", "withdraw").await;
            assert_eq!(
                withdrawal.fields(&["collapse", "badge"]),
                json!([shown.data["collapse"], 1])
            );
        }
        assert_eq!(ios.push_with("action", "withdraw").await.payload["aps"]["badge"], 1);
    });
}

#[test]
fn an_edit_a_recall_of_an_earlier_message_and_a_mute_correct_an_iphone_behind_fcm() {
    simulate(async |world| {
        let pair = Pair::with_fcm(world).await;
        let phone = pair.register("phone", pair.services.fcm_device()).await;
        let messages = format!("/v1/conversations/{CHAT}/messages");
        let next_aps = async || {
            let earlier = phone.pushes().len();
            pass(5 * SECOND).await;
            let mut pushes = phone.pushes().split_off(earlier);
            assert_eq!(pushes.len(), 1, "{pushes:?}");
            pushes[0].payload["apns"]["payload"]["aps"].take()
        };
        let shown = |aps: Value| json!([aps["alert"]["body"], aps["badge"], aps["sound"]]);

        let first = say(&pair.ada, CHAT, "one").await;
        let last = say(&pair.ada, CHAT, "code 4711").await;
        assert_eq!(shown(next_aps().await), json!(["code 4711 (+1 more)", 2, "default"]));

        let edit = json!({ "content": text("wrong chat") });
        pair.ada.put(&format!("{messages}/{last}"), edit).ok().await;
        assert_eq!(shown(next_aps().await), json!(["wrong chat (+1 more)", 2, null]));

        pair.ada.post(&format!("{messages}/{first}/withdraw"), json!({})).ok().await;
        assert_eq!(shown(next_aps().await), json!(["wrong chat", 1, null]));

        pair.mute(CHAT).await;
        assert_eq!(next_aps().await, json!({ "badge": 0 }));
    });
}

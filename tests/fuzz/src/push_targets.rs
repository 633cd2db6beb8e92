//! Fuzz target for the push targets that clients register.

use im_notify::providers::{Kind, Registration, Target};

/// The first byte chooses the kind, and the lines are the fields. What is accepted is accepted
/// again as it is stored, and a refusal or hint never panics.
pub fn registration(data: &[u8]) {
    let Some((choice, text)) = data.split_first() else { return };
    let Some(kind) = Kind::ALL.get(usize::from(*choice) % Kind::ALL.len()) else { return };
    let text = String::from_utf8_lossy(text);
    let mut lines = text.split('\n');
    let [address, p256dh, auth, page, voip_token, topic] =
        std::array::from_fn(|_| lines.next().unwrap_or_default());
    let registration =
        Registration { p256dh, auth, page, voip_token, topic, ..Registration::new(*kind, address) };
    let apps = ["org.example".to_owned()];
    let Ok(target) = registration.parse(&apps, false) else { return };
    assert!(target.address().len() <= 1_000 && !target.hint().is_empty());
    let again = Registration { address: target.address(), ..registration }.parse(&apps, false);
    assert_eq!(again.as_ref(), Ok(&target));
    if let Target::WebPush(to) | Target::UnifiedPush(to) = &target {
        assert!(to.endpoint.to_ascii_lowercase().starts_with("https:"));
    }
}

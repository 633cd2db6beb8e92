//! What people and back ends type: phone numbers, templates and their parameters.

use im_notify::sms::PhoneNumber;

/// A number, a template and parameters, one on each line.
pub fn texts(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    let mut lines = text.lines().map(str::to_owned);
    if let Some(Ok(number)) = lines.next().map(|line| PhoneNumber::parse(&line)) {
        assert!(number.e164().len() <= 16, "{number:?} is longer than E.164 allows");
    }
    let template = lines.next().unwrap_or_default();
    let _ = im_notify::sms::render(&template, &lines.collect::<Vec<_>>());
}

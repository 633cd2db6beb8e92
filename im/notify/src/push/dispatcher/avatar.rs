//! Uploaded avatars in notifications.

use super::Dispatcher;
use crate::providers::{Action, Notification};

impl Dispatcher {
    /// The notification with a fresh link in the place of an uploaded avatar.
    pub(super) fn with_avatar_link(&self, notification: &Notification) -> Notification {
        let mut notification = notification.clone();
        if let Action::Alert(alert) | Action::Replace(alert) | Action::Ring(alert) =
            &mut notification.action
        {
            self.service.context.chat.links.add_to_avatar(&mut alert.avatar);
        }
        notification
    }
}

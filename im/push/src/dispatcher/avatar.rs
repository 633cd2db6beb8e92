//! Uploaded avatars in notifications.

use notify_providers::{Action, Notification};

use super::Dispatcher;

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

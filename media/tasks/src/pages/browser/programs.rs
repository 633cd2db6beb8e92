//! The programs that a page needs, and the user that they run as.

use std::{fs, path::PathBuf};

use media_model::{Fault, FaultKind};
use media_sandbox::Sandbox;

use crate::pages::Config;

/// A user and its group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct User {
    pub(super) uid: u32,
    pub(super) gid: u32,
}

/// What this node has installed.
#[derive(Clone, Debug)]
pub(crate) struct Programs {
    pub(super) browser: PathBuf,
    pub(super) display: PathBuf,
    pub(super) audio: PathBuf,
    pub(super) ffmpeg: PathBuf,
    /// `None`: the node's own, which is not root.
    pub(super) user: Option<User>,
}

impl Programs {
    /// Says what is missing, if this node cannot record pages.
    pub(crate) fn find(config: &Config, sandbox: &Sandbox) -> Result<Self, Fault> {
        let missing = |cause: &str| Fault::new(FaultKind::NotInstalled, cause);
        if !config.enabled {
            return Err(missing("media.pages.enabled is false"));
        }
        let user = rustix::process::geteuid().is_root().then(|| {
            let users = fs::read_to_string("/etc/passwd").unwrap_or_default();
            unprivileged(&users, &config.user).ok_or_else(|| {
                missing("the browser never runs as root, and media.pages.user is no other user")
            })
        });
        Ok(Self {
            user: user.transpose()?,
            browser: find_browser(config, sandbox)?,
            display: sandbox.find("Xvfb")?,
            audio: sandbox.find("pulseaudio")?,
            ffmpeg: sandbox.find("ffmpeg")?,
        })
    }
}

/// A snap has a `/tmp` of its own, and so sees neither its profile nor the desktop's sockets.
fn find_browser(config: &Config, sandbox: &Sandbox) -> Result<PathBuf, Fault> {
    let advice = "media.pages.browser names the browser, such as google-chrome on Ubuntu";
    let browser = sandbox
        .find(&config.browser)
        .map_err(|fault| Fault { message: format!("{}; {advice}", fault.message), ..fault })?;

    // Every program in /snap/bin is a link to the one that starts snaps.
    if browser.canonicalize().is_ok_and(|target| target.ends_with("snap")) {
        let cause = format!("{} is a snap, which cannot record pages; {advice}", browser.display());
        return Err(Fault::new(FaultKind::NotInstalled, cause));
    }
    Ok(browser)
}

/// A user of passwd(5), by name or number.
fn unprivileged(users: &str, wanted: &str) -> Option<User> {
    let listed = users.lines().find_map(|line| match line.split(':').collect::<Vec<_>>()[..] {
        [name, _, uid, gid, ..] if name == wanted || uid == wanted => {
            Some(User { uid: uid.parse().ok()?, gid: gid.parse().ok()? })
        }
        _ => None,
    });
    let user = listed.or_else(|| wanted.parse().ok().map(|uid| User { uid, gid: uid }));
    user.filter(|user| user.uid != 0 && user.gid != 0)
}

#[cfg(test)]
mod tests {
    use super::{User, unprivileged};

    #[test]
    fn the_browsers_user_is_never_root() {
        let users = "root:x:0:0::/root:/bin/sh\nada:x:1000:100::/:/bin/sh\nbob:x:1001:0::/:/bin/sh";
        assert_eq!(unprivileged(users, "ada"), Some(User { uid: 1_000, gid: 100 }));
        assert_eq!(unprivileged(users, "4242"), Some(User { uid: 4_242, gid: 4_242 }));
        for wrong in ["root", "0", "bob", "eve"] {
            assert_eq!(unprivileged(users, wrong), None, "{wrong}");
        }
    }
}

//! Which commands are refused while the disks are full.
//!
//! A command *adds data* if a user or a back end asks by it to store more. These never do:
//!
//! - what deletes, restricts or marks as read;
//! - signing in, calls, streams and the cluster's own work, whose rows are few or end by
//!   themselves;
//! - the steps of work that was accepted before, such as the end of an upload, since refusing them
//!   would lose it. A new asset or task is no such step, even if the node asks for it.
//!
//! The matches here have no wildcard, so that a new command does not compile until it is judged.

mod chat;

use alloc::vec::Vec;

use crate::{
    agents, backups, blobs, board, call_history, callbacks, certificates, chat_invitations,
    data_blobs, doors, envelopes, erasures, exports, files, gifts, jobs, joins, library, links,
    mixes, notes, objects, operators, outbox, push, recordings, reports, sms, stream_bans,
    stream_cards, stream_sessions, stream_viewers, tasks, trail,
};

/// What a command does to the stored data.
pub trait Growth {
    /// Whether it stores more at a user's wish, and so is refused while the disks are full.
    fn adds_data(&self) -> bool;
}

/// For the domains in which users store nothing.
macro_rules! never_adds_data {
    ($($command:ty),* $(,)?) => {$(
        impl Growth for $command {
            fn adds_data(&self) -> bool {
                false
            }
        }
    )*};
}

// Calls and streams.
never_adds_data![
    proto::room::Command,
    Vec<proto::room::Command>,
    proto::egress::Command,
    proto::ingress::Command,
    agents::Command,
    call_history::Command,
    doors::Command,
    links::Command,
    mixes::Command,
    recordings::Command,
    stream_bans::Command,
    stream_sessions::Command,
    stream_viewers::Command,
];

// The cluster and its operators.
never_adds_data![
    backups::Command,
    certificates::Command,
    jobs::Command,
    joins::Command,
    operators::Command,
    outbox::Command,
    trail::Command,
];

// It only deletes.
never_adds_data![erasures::Command];

// Blobs and objects hold the bytes of a file, asset or recording that was accepted before. A push
// target comes with signing in.
never_adds_data![blobs::Command, objects::Command, push::Command];

impl Growth for board::Command {
    fn adds_data(&self) -> bool {
        use board::Action::{Clear, Draw, Erase, RemovePage, SetPage, SetPageWithinShare, Update};
        match self.action {
            SetPage(_) | SetPageWithinShare(_) | Draw { .. } => true,
            Update(_) | RemovePage { .. } | Erase { .. } | Clear { .. } => false,
        }
    }
}

impl Growth for callbacks::Command {
    fn adds_data(&self) -> bool {
        match self {
            Self::WithContext { command, .. } => command.adds_data(),
            Self::Subscribe(_)
            | Self::Unsubscribe(_)
            | Self::SetPaused(..)
            | Self::Acknowledge(..)
            | Self::Trim(_)
            | Self::Presence(_) => false,
        }
    }
}

impl Growth for chat_invitations::Command {
    fn adds_data(&self) -> bool {
        match self {
            Self::Link(link) => link.code.is_some(),
            Self::Call(_) | Self::CallByLogin { .. } => false,
            Self::Once(_, command) => command.adds_data(),
        }
    }
}

impl Growth for data_blobs::Command {
    fn adds_data(&self) -> bool {
        match self {
            Self::Store(..) => true,
        }
    }
}

impl Growth for envelopes::Command {
    fn adds_data(&self) -> bool {
        match self {
            Self::Create(..) => true,
            Self::Claim { .. } | Self::Close(_) | Self::Expire => false,
        }
    }
}

impl Growth for gifts::Command {
    fn adds_data(&self) -> bool {
        match self {
            Self::Add(..) => true,
            Self::Reset(_) | Self::Expire => false,
        }
    }
}

impl Growth for exports::Command {
    fn adds_data(&self) -> bool {
        match self {
            Self::Request(_) => true,
            Self::Begin { .. } | Self::Finish { .. } | Self::Expire => false,
        }
    }
}

impl Growth for files::Command {
    fn adds_data(&self) -> bool {
        match self {
            Self::Create(_) => true,
            Self::SetLength { .. }
            | Self::Move { .. }
            | Self::Store { .. }
            | Self::Copied { .. }
            | Self::Delete { .. }
            | Self::Purged { .. }
            | Self::Expire => false,
        }
    }
}

impl Growth for library::Command {
    fn adds_data(&self) -> bool {
        match self {
            Self::Change(changes) => changes.iter().any(|change| change.action.adds_data()),
            Self::PutCategory { .. } => true,
            Self::DeleteCategory { .. }
            | Self::Announce { .. }
            | Self::Expire
            | Self::CountPlays(_) => false,
        }
    }
}

impl Growth for library::Action {
    fn adds_data(&self) -> bool {
        use library::Field::{
            Category, Context, Cover, Description, Encryption, ExpiresAt, Name, Tags,
        };
        match self {
            Self::Create(_) | Self::Set(Name(_) | Description(_) | Tags(_) | Context(_)) => true,
            Self::Set(Category(_) | ExpiresAt(_) | Cover(_) | Encryption(_))
            | Self::RequireVersion(_)
            | Self::RequireStage(_)
            | Self::EditFile { .. }
            | Self::Touch
            | Self::AddFile(_)
            | Self::DescribeFile { .. }
            | Self::RemoveFile(_)
            | Self::Uploaded
            | Self::Ready { .. }
            | Self::Fail(_)
            | Self::Delete
            | Self::Review(_) => false,
        }
    }
}

impl Growth for notes::Command {
    fn adds_data(&self) -> bool {
        match self.action {
            notes::Action::Pin { .. } => true,
            notes::Action::Unpin => false,
        }
    }
}

impl Growth for reports::Command {
    fn adds_data(&self) -> bool {
        match self {
            Self::Report(_) | Self::ReportUser(_) => true,
            Self::Review { .. } | Self::RemoveMessages { .. } | Self::Expire => false,
            Self::Once(_, command) => command.adds_data(),
        }
    }
}

impl Growth for sms::Command {
    fn adds_data(&self) -> bool {
        match self {
            Self::Send(_) | Self::SendWithCalls(..) => true,
            Self::Edit { edit, .. } => matches!(edit, sms::catalog::Edit::Put { .. }),
            Self::LogIn(log_in) => log_in.sign_up.is_some(),
            Self::Cancel(_)
            | Self::Decide { .. }
            | Self::Record(_)
            | Self::SetLink { .. }
            | Self::RequestCode(_)
            | Self::RequestCodeWithCall(..)
            | Self::Bind(_)
            | Self::Unbind { .. }
            | Self::OptOut { .. }
            | Self::OptIn(_)
            | Self::Remind(_)
            | Self::Expire => false,
        }
    }
}

impl Growth for stream_cards::Command {
    fn adds_data(&self) -> bool {
        match self {
            Self::Put(_) | Self::Remind { .. } => true,
            Self::Remove(_)
            | Self::Forget { .. }
            | Self::TakeReminders(_)
            | Self::ExpireReminders => false,
        }
    }
}

impl Growth for tasks::Command {
    fn adds_data(&self) -> bool {
        match self {
            Self::Create(_) | Self::Define(_) => true,
            Self::Update(_)
            | Self::CallBack(_)
            | Self::CallbackEnded { .. }
            | Self::Undefine { .. }
            | Self::Mark { .. }
            | Self::Expire => false,
        }
    }
}

//! Which names a caller may touch, and which routes are open to applications.
//!
//! A name is judged by its prefix, before anything is looked up. So the answer is the same whether
//! the thing exists or not.

use axum::{extract::MatchedPath, http::request::Parts};
use percent_encoding::percent_decode_str;
use proto::{
    error::{ErrorCode, NodeError},
    id::ApplicationName,
};
use state_machine::application_table::{Application, ApplicationTable};

use super::Caller;
use crate::{Error, Names};

/// Most characters of a refused name that its error repeats.
const SHOWN_CHARS_MAX: usize = 64;

/// The names that a caller may touch.
#[derive(Clone, Debug)]
pub enum Reach {
    /// All, as a key outside the applications may.
    Everything,
    /// Those of an application, as its keys and its users may.
    Application(ApplicationName),
    /// Those that none of these applications owns, as the other users may.
    Outside(ApplicationTable),
}

impl Reach {
    /// That of an API key.
    #[must_use]
    pub fn of_key(application: Option<ApplicationName>) -> Self {
        application.map_or(Self::Everything, Self::Application)
    }

    /// That of a chat user.
    #[must_use]
    pub fn of_user(applications: &ApplicationTable, user: &str) -> Self {
        let owner = applications.owner_name(user).cloned();
        owner.map_or_else(|| Self::Outside(applications.clone()), Self::Application)
    }

    /// The application to which it is confined.
    #[must_use]
    pub const fn application(&self) -> Option<&ApplicationName> {
        match self {
            Self::Application(application) => Some(application),
            Self::Everything | Self::Outside(_) => None,
        }
    }

    /// What lists scan, and new names begin with; empty outside applications.
    #[must_use]
    pub fn prefix(&self) -> String {
        self.application().map(ApplicationName::prefix).unwrap_or_default()
    }

    /// Whether it has a name.
    #[must_use]
    pub fn includes(&self, name: &str) -> bool {
        match self {
            Self::Everything => true,
            Self::Application(application) => application.owns(name),
            Self::Outside(applications) => applications.owner(name).is_none(),
        }
    }

    /// Refuses a name that it does not have.
    ///
    /// # Errors
    /// [`ErrorCode::NameNotOwned`].
    pub fn require(&self, name: &str) -> Result<(), Error> {
        if self.includes(name) {
            return Ok(());
        }
        let name: String = name.chars().take(SHOWN_CHARS_MAX).collect();
        let message = match self.application() {
            Some(own) => format!("{name:?} must be {} followed by a name", own.prefix()),
            None => format!("{name:?} belongs to an application"),
        };
        Err(NodeError::new(ErrorCode::NameNotOwned, message).into())
    }

    /// Refuses a route that is closed to it, and the names in the path that it does not have.
    ///
    /// # Errors
    /// [`ErrorCode::NotForApplications`] or [`ErrorCode::NameNotOwned`].
    pub fn check_route(&self, parts: &Parts) -> Result<(), Error> {
        match self {
            Self::Everything => return Ok(()),
            Self::Application(_) if parts.extensions.get::<Names>().is_none() => {
                return Err(ErrorCode::NotForApplications.into());
            }
            Self::Application(_) | Self::Outside(_) => {}
        }

        let route = parts.extensions.get::<MatchedPath>().map_or("", MatchedPath::as_str);
        for (parameter, segment) in route.split('/').zip(parts.uri.path().split('/')) {
            let name = percent_decode_str(segment).decode_utf8_lossy();
            match parameter {
                "{room}" | "{stream}" | "{user}" | "{group}" => self.require(&name)?,
                "{conversation}" => name.split(':').skip(1).try_for_each(|id| self.require(id))?,
                _ => {}
            }
        }
        Ok(())
    }
}

impl Caller {
    /// The names that its key may touch.
    #[must_use]
    pub fn reach(&self) -> Reach {
        Reach::of_key(self.application.clone())
    }

    /// The application that the query parameter `application` names, whatever its state.
    ///
    /// # Errors
    /// The caller's key belongs to another one, or there is none of that name.
    pub fn named_application<'a>(
        &self,
        applications: &'a ApplicationTable,
        name: &str,
    ) -> Result<&'a Application, Error> {
        if let Some(own) = self.application.as_ref().filter(|own| own.as_str() != name) {
            let message = format!("application: this key may name only {own}");
            return Err(NodeError::new(ErrorCode::NameNotOwned, message).into());
        }
        let unknown = "there is none of this name; GET /v1/applications lists them";
        applications.get(name).ok_or_else(|| Error::field("application", unknown))
    }
}

//! The fields of chat's requests that a query string can hold.

use im_core::wire::pb::{self, shape};

use super::routes::Route;

/// How a field is written in a query.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// `true` or `false`.
    Flag,
    /// Values with commas between them.
    List,
    /// One string or number.
    Text,
}

/// What kind of field it is; `None`: the message has no such field, or one that no query can hold.
pub(super) fn kind(message: &'static str, field: &str) -> Option<Kind> {
    kind_of(pb::SHAPES.of(message).fields()?.get(field)?)
}

/// Names of the fields of a route's request that its path does not hold: parameters of the query
/// where the route is a query.
pub(super) fn parameters(route: &Route) -> Vec<&'static str> {
    let fields = pb::SHAPES.of(route.request).fields().into_iter().flatten();
    let in_path = |name: &str| route.path.contains(&format!("{{{name}}}"));
    let names = fields.filter(|(_, kind)| kind_of(kind).is_some()).map(|(name, _)| name.as_str());
    names.filter(|name| !in_path(name) && *name != route.fixed).collect()
}

fn kind_of(field: &shape::Kind) -> Option<Kind> {
    match field {
        shape::Kind::Flag => Some(Kind::Flag),
        shape::Kind::List(item) => kind_of(item).map(|_| Kind::List),
        shape::Kind::Text | shape::Kind::Bytes | shape::Kind::Number { .. } => Some(Kind::Text),
        shape::Kind::Name { .. } | shape::Kind::Message(_) | shape::Kind::Map(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::{Kind, kind};

    #[test]
    fn fields_are_written_as_their_type_asks() {
        assert_eq!(kind("Pull", "down"), Some(Kind::Flag));
        assert_eq!(kind("Pull", "from"), Some(Kind::Text));
        assert_eq!(kind("ProfileGet", "users"), Some(Kind::List));
        assert_eq!(kind("Send", "content"), None);
        assert_eq!(kind("Pull", "nothing"), None);
    }
}

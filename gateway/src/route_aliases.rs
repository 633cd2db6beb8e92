//! Released routes that have a better name today. A request for one is routed as one for the
//! current path, and the OpenAPI document lists it as deprecated. The path changes before any
//! route is matched, so roles and catching up know only the current one.

/// Released paths and their current names. Parameters stand in the same order in both.
pub(crate) const ROUTE_ALIASES: [(&str, &str); 11] = [
    ("/v1/rooms/{room}/bypass", "/v1/rooms/{room}/egress"),
    ("/v1/rooms/{room}/bypass/{id}", "/v1/rooms/{room}/egress/{id}"),
    ("/v1/lives", "/v1/streams"),
    ("/v1/lives/{stream}", "/v1/streams/{stream}"),
    ("/v1/lives/{stream}/pass", "/v1/streams/{stream}/pass"),
    ("/v1/recordings/running/{stream}", "/v1/streams/{stream}/recording"),
    ("/v1/rooms/{room}/door", "/v1/rooms/{room}/admission"),
    ("/v1/rooms/{room}/live/restraints", "/v1/rooms/{room}/live/mutes-and-bans"),
    ("/v1/streams/{stream}/card", "/v1/streams/{stream}/details"),
    ("/v1/stream-cards", "/v1/stream-details"),
    ("/v1/trail", "/v1/audit-log"),
];

/// The current form of a request's path; `None`: it is no released alias.
pub(crate) fn current_path(path: &str) -> Option<String> {
    let (released, current) = ROUTE_ALIASES.iter().find(|(released, _)| matches(released, path))?;
    let segments = released.split('/').zip(path.split('/'));
    let mut arguments = segments.filter_map(|(part, given)| is_parameter(part).then_some(given));
    let fill = |part| if is_parameter(part) { arguments.next() } else { Some(part) };
    Some(current.split('/').map(fill).collect::<Option<Vec<_>>>()?.join("/"))
}

fn matches(template: &str, path: &str) -> bool {
    let mut segments = path.split('/');
    let fits =
        |part, given: &str| if is_parameter(part) { !given.is_empty() } else { part == given };
    template.split('/').all(|part| segments.next().is_some_and(|given| fits(part, given)))
        && segments.next().is_none()
}

fn is_parameter(part: &str) -> bool {
    part.starts_with('{')
}

#[cfg(test)]
mod tests {
    use super::current_path;

    #[test]
    fn a_released_path_is_renamed_and_its_arguments_are_not() {
        for (released, current) in [
            ("/v1/rooms/bypass/bypass", "/v1/rooms/bypass/egress"),
            ("/v1/rooms/a%2Fb/bypass/EG_1", "/v1/rooms/a%2Fb/egress/EG_1"),
            ("/v1/lives", "/v1/streams"),
            ("/v1/lives/lives/pass", "/v1/streams/lives/pass"),
            ("/v1/recordings/running/talk", "/v1/streams/talk/recording"),
        ] {
            assert_eq!(current_path(released).as_deref(), Some(current));
        }
    }

    #[test]
    fn other_paths_stay() {
        for path in ["/v1/rooms/bypass", "/v1/recordings/running", "/v1/lives/", "/v1/live/a", "/"]
        {
            assert_eq!(current_path(path), None, "{path}");
        }
    }
}

title: a user who is removed from a group loses it, and sees only what is new after joining again
steps:
  - bob.groupCreate: {id: $team, kind: GROUP_KIND_PUBLIC, name: Team, members: [$ada]}
  - bob.say: {conversation: $group, text: welcome}
  - app.open
  - app.watch: {conversation: $group}
  - converge
  - bob.groupRemove: {group: $team, users: [$ada]}
  - expect: {unread: 0, conversations: []}
  - app.send: {conversation: $group, text: why?}
    as: refused
  - expect: {timelines: {$group: [{text: why?, status: failed}]}}
  - app.discard: {conversation: $group, cmid: $refused.cmid}
  - bob.say: {conversation: $group, text: without ada}
  - bob.groupInvite: {group: $team, users: [$ada]}
  - bob.say: {conversation: $group, text: welcome back}
finally:
  - expect: {unread: 1, timelines: {$group: [{kind: tip}, welcome back]}}

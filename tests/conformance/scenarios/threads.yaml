title: replies stay in their thread, which has its own unread count
steps:
  - bob.groupCreate: {id: $team, name: Team, members: [$ada, $cleo]}
  - app.open
  - app.watch: {conversation: $group}
  - app.watchThreads: {conversation: $group}
  # Messages 1 and 2 are the notices of the group's creation and of its members.
  - app.send: {conversation: $group, text: lunch?, waitForSent: true}
  - bob.say: {conversation: $group, text: the release}
  - bob.say: {conversation: $group, text: pizza, thread: 3}
  - cleo.say: {conversation: $group, text: on Friday, thread: 4}
  - expect:
      conversations: [{unread: 1, threadUnread: 1}]
      timelines: {$group: [{kind: tip}, {text: lunch?, replies: 1}, {text: the release, replies: 1}]}
      threads: [{root: 4, following: false}, {root: 3, following: true, unread: 1}]
  - app.watch: {conversation: $group, thread: 3}
  - expect: {timelines: {$group/3: [pizza]}}
  - app.markRead: {conversation: $group, thread: 3}
  - converge
  - expect: {conversations: [{unread: 1, threadUnread: 0}]}
  - network.offline
  - cleo.say: {conversation: $group, text: soup, thread: 3}
  - app.watch: {conversation: $group, thread: 4}
  - app.send: {conversation: $group, text: agreed, thread: 4}
  - expect: {timelines: {$group: {length: 3}, $group/4: [on Friday, {text: agreed, status: pending}]}}
  - network.refuseResume
  - network.heal
finally:
  - expect:
      conversations: [{threadUnread: 1}]
      timelines: {$group/3: [pizza, soup], $group/4: [on Friday, agreed]}
      threads: [{root: 4, replies: 2, following: true, unread: 0}, {root: 3, replies: 2, unread: 1}]

title: replies stay in their thread, which has its own unread count
steps:
  - bob.groupCreate: {id: $team, name: Team, members: [$ada, $cleo]}
  - app.open
  - app.watch: {conversation: $group}
  - app.watchThreads: {conversation: $group}
  # The notice of the group's creation is message 1.
  - app.send: {conversation: $group, text: lunch?, waitForSent: true}
  - bob.say: {conversation: $group, text: the release}
  - bob.say: {conversation: $group, text: pizza, thread: 2}
  - cleo.say: {conversation: $group, text: on Friday, thread: 3}
  - expect:
      conversations: [{unread: 1, threadUnread: 1}]
      timelines: {$group: [{kind: tip}, {text: lunch?, replies: 1}, {text: the release, replies: 1}]}
      threads: [{root: 3, following: false}, {root: 2, following: true, unread: 1}]
  - app.watch: {conversation: $group, thread: 2}
  - expect: {timelines: {$group/2: [pizza]}}
  - app.markRead: {conversation: $group, thread: 2}
  - converge
  - expect: {conversations: [{unread: 1, threadUnread: 0}]}
  - network.offline
  - cleo.say: {conversation: $group, text: soup, thread: 2}
  - app.watch: {conversation: $group, thread: 3}
  - app.send: {conversation: $group, text: agreed, thread: 3}
  - expect: {timelines: {$group: {length: 3}, $group/3: [on Friday, {text: agreed, status: pending}]}}
  - network.refuseResume
  - network.heal
finally:
  - expect:
      conversations: [{threadUnread: 1}]
      timelines: {$group/2: [pizza, soup], $group/3: [on Friday, agreed]}
      threads: [{root: 3, replies: 2, following: true, unread: 0}, {root: 2, replies: 2, unread: 1}]

title: changes by the app and by others show in a private conversation and in a group
steps:
  - bob.groupCreate: {id: $team, name: Team, members: [$ada, $cleo]}
  - app.open
  - app.watch: {conversation: $chat}
  - app.watch: {conversation: $group}
  - bob.say: {conversation: $chat, text: from bob $n}
    times: 2
  - app.send: {conversation: $chat, text: answer $n, replyTo: 1}
    times: 2
  - cleo.say: {conversation: $group, text: from cleo $n, mentions: [$ada]}
    times: 2
  - converge
  - expect: {timelines: {$chat: {length: 4}, $group: {length: 3}}}
  - app.hide: {conversation: $chat, seq: 2}
  - app.edit: {conversation: $chat, seq: 3, text: a better answer}
  - app.recall: {conversation: $chat, seq: 4}
  - app.react: {conversation: $chat, seq: 1, reaction: 🎉}
  - app.react: {conversation: $group, seq: 3, reaction: 👍}
  - expect: {timelines: {$chat: [{ownReactions: [🎉]}, a better answer, {kind: recalled}], $group: [{}, {ownReactions: [👍]}, {}]}}
  # The pushes of these do not say which reactions are the user's.
  - bob.react: {conversation: $chat, seq: 1, reaction: 🎉}
  - bob.react: {conversation: $group, seq: 3, reaction: 👍}
  - app.react: {conversation: $group, seq: 3, reaction: 👍, remove: true}
  - cleo.withdraw: {conversation: $group, seq: 4}
  - cleo.edit: {conversation: $group, seq: 3, content: {text: {text: edited}}}
  - expect: {timelines: {$group: [{}, {text: edited, reactions: {👍: 1}, ownReactions: []}, {kind: recalled}]}}
finally:
  - expect:
      timelines:
        $chat:
          - {seq: 1, reactions: {🎉: 2}, ownReactions: [🎉]}
          - {seq: 3, text: a better answer, edited: true, replyTo: 1}
          - {seq: 4, kind: recalled}

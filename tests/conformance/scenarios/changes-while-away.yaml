title: edits, recalls, deletions, reactions and hiding while away reach stored messages
quick: true
steps:
  - bob.say: {conversation: $chat, text: message $n}
    times: 6
  - app.open
  - app.watch: {conversation: $chat}
  - expect: {synced: true, unread: 6, timelines: {$chat: {length: 6}}}
  - app.close
  - bob.edit: {conversation: $chat, seq: 1, content: {text: {text: edited}}}
  - bob.withdraw: {conversation: $chat, seq: 2}
  - bob.withdraw: {conversation: $chat, seq: 3, how: GONE_HOW_DELETED}
  - phone.hideMessages: {conversation: $chat, seqs: [4]}
  - bob.react: {conversation: $chat, seq: 5, reaction: 👍}
  - phone.react: {conversation: $chat, seq: 5, reaction: 👍}
  - app.open
  - app.watch: {conversation: $chat}
finally:
  - expect:
      unread: 3
      timelines:
        $chat:
          - {seq: 1, text: edited, edited: true}
          - {seq: 2, kind: recalled}
          - {seq: 5, reactions: {👍: 2}, ownReactions: [👍]}
          - {seq: 6}

title: clearing and hiding a conversation on another device erases it here
steps:
  - bob.say: {conversation: $chat, text: old news $n}
    times: 3
  - cleo.say: {conversation: c:$ada:$cleo, text: old gossip}
  - app.open
  - app.watch: {conversation: $chat}
  - app.watch: {conversation: c:$ada:$cleo}
  - converge
  - phone.conversationHide: {conversation: $chat, clear: true, keepListed: true}
  - expect: {timelines: {$chat: []}}
  - app.close
  - phone.conversationHide: {conversation: c:$ada:$cleo, clear: true}
  - bob.say: {conversation: $chat, text: a fresh start}
  - app.open
finally:
  - expect: {unread: 1, conversations: [{id: $chat}], timelines: {$chat: [a fresh start]}}
  - app.search: {words: old, finds: []}

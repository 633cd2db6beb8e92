title: a client that was away loses the words of a person who was erased meanwhile
steps:
  - cleo.say: {conversation: c:$ada:$cleo, text: I live at Old Street $n}
    times: 2
  - bob.say: {conversation: $chat, text: Which street?}
  - app.open
  - app.watch: {conversation: $chat}
  - app.watch: {conversation: c:$ada:$cleo}
  - converge
  - app.search: {words: street, finds: {length: 3}}
  - app.close
  - backend.request: {method: DELETE, path: "/accounts/$cleo?erase=true"}
  - backend.expect: {path: /erasures/$cleo, body: {state: erased}}
  - app.open
  - converge
  - app.search: {words: street, finds: [{conversation: $chat, seq: 1}]}

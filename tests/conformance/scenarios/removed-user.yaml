title: the client of a deleted account ends instead of trying for ever
steps:
  - app.open: {user: $cleo}
  - expect: {synced: true}
  - backend.request: {method: DELETE, path: /accounts/$cleo}
  - expect: {connection: ended}
  - app.close
  # The back end still signs tokens for it.
  - app.open: {user: $cleo}
  - expect: {connection: ended}
  - app.close
  - app.open

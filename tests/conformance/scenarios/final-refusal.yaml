title: a refused send stays visible, also after a restart, and lets the rest go on
steps:
  - bob.groupCreate: {id: $team, kind: GROUP_KIND_PUBLIC, name: Team, members: [$ada]}
  - app.open
  - app.watch: {conversation: $group}
  - converge
  - bob.groupMuteAll: {group: $team, on: true}
  - app.send: {conversation: $group, text: again later}
    as: repeated
  - app.send: {conversation: $group, text: never}
    as: dropped
  - expect: {timelines: {$group: [{kind: tip}, {kind: tip}, {status: failed, error: Muted}, {status: failed, error: Muted}]}}
  - bob.groupMuteAll: {group: $team, on: false}
  - app.send: {conversation: $group, text: goes on, waitForSent: true}
  - app.close
  - app.open
  - app.watch: {conversation: $group}
  - expect:
      synced: true
      timelines: {$group: [{}, {}, {}, {text: goes on, status: sent}, {text: again later, status: failed}, {text: never, status: failed}]}
  - app.discard: {conversation: $group, cmid: $dropped.cmid}
  - app.resend: {conversation: $group, cmid: $repeated.cmid}
finally:
  - expect: {timelines: {$group: [{kind: tip}, {kind: tip}, {kind: tip}, goes on, again later]}}

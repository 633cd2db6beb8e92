#!/bin/sh
# Becomes `stoa`, with the capability for ports 80 and 443 if the container may have it.
#
# Docker gives an ordinary user no capability, even with --cap-add, and on the host's network those ports need one. This
# copy of setpriv has it as a file capability, and hands it on. The program itself has none, because the kernel would
# refuse to start it under --cap-drop ALL.
with_low_ports="/usr/lib/stoa/setpriv --no-new-privs --inh-caps=+net_bind_service --ambient-caps=+net_bind_service"

if $with_low_ports true 2> /dev/null; then
    # The C library takes TMPDIR away from a program with a file capability.
    exec $with_low_ports env ${TMPDIR:+"TMPDIR=$TMPDIR"} /usr/bin/stoa "$@"
fi
exec /usr/bin/stoa "$@"

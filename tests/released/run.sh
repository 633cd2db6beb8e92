#!/usr/bin/env bash
# run.sh PATH/TO/stoa: runs the checks of every released version, and exits with 0 if all hold.
# They run one after the other, because they look for free ports in the same range.

status=0
for check in "$(dirname "$0")"/*/run.sh; do
    echo "== $(basename "$(dirname "$check")")"
    "$check" "$1" || status=1
done
exit $status

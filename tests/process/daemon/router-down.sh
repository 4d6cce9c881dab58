#!/bin/bash
# A router that cannot be restarted raises a fault, which is notified, and which
# clears when the router works again.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
allow_crash KILL router
time_scale 10

# droverd looks for its programs in its own directory.
mkdir "$work/bin"
ln -s "$bin"/drover-* "$work/bin"
cp "$bin/droverd" "$work/bin"
printf '#!/bin/sh\ncat >>%s\n' "$work/notified" |
    install /dev/stdin "$work/notify"
configure n1 notify: "  - {name: log, command: $work/notify, delay: 0s}"
bin=$work/bin run_node n1
await "the router" has n1 processes \
    '.processes[] | select(.name == "router") | .state == "up"'

rm "$work/bin/drover-router"
printf '#!/bin/sh\nexit 9\n' | install /dev/stdin "$work/bin/drover-router"
kill -KILL "$(pgrep -P "$(pid_of_node n1)" -x drover-router)"
await "the notification" grep -q \
    'the router is down or keeps exiting: exit 9' "$work/notified"

ln -sf "$bin/drover-router" "$work/bin/drover-router"
kill -HUP "$(pid_of_node n1)"
await "the fault to end" grep -q '"what": *"over"' "$work/notified"

#!/bin/bash
# Nodes are upgraded and then downgraded to the released version.  The release
# must rebuild its state from the log and the snapshot that this version stored,
# and work with the other nodes.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/released-library.sh"

released_cluster n4

say "a node without the log"
change n4 new
show_everywhere
serve_everywhere
change n4 old
show_everywhere

say "a voter that led"
change n1 new
lead n1
act_everywhere
administer n1
# A backup is the same image as a snapshot, and droverctl verifies it.
succeed old n1 backup --overwrite "$work/backup.db"
# A starting non-member gets its view of the cluster from the leader.
change n4 old
show_everywhere
change n1 old
show_everywhere
lead n1
act_everywhere
administer n2
await "n3 follows the settings" output_has \
    "^3s${acts}ms" old ctl n3 config get backend.probe_timeout
serve_everywhere
no_trouble

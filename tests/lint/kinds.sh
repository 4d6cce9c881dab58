#!/bin/bash
# Check that code tests a backend's traits and not its kind.  Only the table of
# kinds, its accessors and the drivers may name a kind.
set -u
names=$(sed -n 's/^\tKIND(context, \([A-Z_0-9]*\),.*/\1/p' \
    include/drover/tables/backend_kinds.def | paste -sd '|')
if [ -z "$names" ]; then
	echo "backend_kinds.def: found no kinds"
	exit 1
fi
mapfile -t sources < <(tests/lint/files '*.c' '*.h' '*.def' | grep -Ev \
    '^(tests/|daemon/config/backend_kind\.c|daemon/collect/(backend_)?driver)')
if grep -En "(BACKEND_KIND|CONFIG_BACKEND)_(($names)\>|##)" "${sources[@]}" |
    grep -Ev '^[a-z/]*/(config\.def|program\.c):.*##'
then
	echo "test a member of struct backend_traits instead of the kind"
	exit 1
fi

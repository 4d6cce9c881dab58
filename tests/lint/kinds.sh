#!/bin/bash
# Check that code tests a backend's traits and not its kind.  Only the table of
# kinds, its accessors and the drivers may name a kind.  Likewise, the console
# and droverctl must not name a fault class, a strategy or an operation.
set -u
names=$(sed -n 's/^\tKIND(context, \([A-Z_0-9]*\),.*/\1/p' \
    include/drover/tables/backend_kinds.def | paste -sd '|')
if [ -z "$names" ]; then
	echo "backend_kinds.def: found no kinds"
	exit 1
fi
mapfile -t sources < <(tests/lint/files '*.c' '*.h' '*.def' | grep -Ev \
    '^(tests/|lib/config/backend_kind\.c|lib/collect/(backend_)?driver)')
if grep -En "(BACKEND_KIND|CONFIG_BACKEND)_(($names)\>|##)" "${sources[@]}" |
    grep -Ev '^[a-z/]*/(config\.def|program\.c):.*##'
then
	echo "test a member of struct backend_traits instead of the kind"
	exit 1
fi

# Print the given field of each definition, as alternatives for a pattern.
list_field() {
	sed -nE "s/^(FAULT|STRATEGY|OPERATION)\((\w+), \w+, \"([^\"]+)\".*/$1/p" \
	    include/drover/tables/{faults,strategies,operations}.def |
	    grep -E "$2" | sed 's/[.+]/[&]/g' | sort -u | paste -sd '|'
}

constants=$(list_field '\1_\2' .)
dotted=$(list_field '\3' '\.')
families=$(grep -oP '(^|\|)\K\w+' <<<"$dotted" | sort -u | paste -sd '|')
# A name such as "drain" has other meanings, so its context must show the use.
plain=$(list_field '\3' '^[a-z]+$')
context='\b(class|strategy|operation)\b'
# Some kinds of event have the name of a class.
pattern="\\b($constants)\\b"
pattern+="|(?<!event_page\\()\"([\\w.]+ )*($dotted)( [\\w.]+)*\""
pattern+="|$context\"?\\)?,\\s*\"(($families)\\.|($plain)( \\w+)*)\""
pattern+="|\"($plain)\",\\s*[\\w>.\\[\\]-]*$context"

while read -r example; do
	if ! grep -qP "$pattern" <<<"$example"; then
		echo "the check does not reject $example"
		exit 1
	fi
done <<'END'
strcmp(name, "model.unload+restart") == 0
is_one_of(fault, "class", "node.down node.isolated")
strcmp(plan->strategy, "watch") != 0
strcmp("drain", steps[i]->operation) == 0
str_has_prefix(json_get_text(plan, "strategy"), "drill.")
kind->number == FAULT_DISK_FULL
END

mapfile -t sources < <(tests/lint/files '*.c' '*.h' '*.def' | grep '^console/')
found=$(grep -HPzo "$pattern" "${sources[@]}" | tr '\0' '\n')
if [ -n "$found" ]; then
	echo "$found"
	echo "test a trait instead of the name; see traits.h"
	exit 1
fi

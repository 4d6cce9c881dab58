#!/bin/bash
# Check that every table is included by some code, and that every configuration
# parameter is read outside the config module.  Also check that every
# critical event and state is listed in alarms.def.
set -u
failures=0
parameters=0

breach()
{
	echo "$1"
	failures=$((failures + 1))
}

mapfile -t sources < <(tests/lint/files '*.c' '*.h' '*.def')
while read -r table; do
	grep -q "#include [<\"]\(.*/\)*${table##*/}[>\"]" "${sources[@]}" ||
	    breach "$table: no code includes it"
done < <(tests/lint/files '*.def')

alarms=lib/detect/alarms.def
events=$(tr -d ' \n' <include/drover/tables/events.def |
    grep -oP 'EVENT\(\K\w+(?=,"[^"]*",CRITICAL)') ||
    breach "events.def: found no critical events"
for event in $events; do
	grep -q "^EVENT_ALARM($event," $alarms ||
	    breach "$alarms: the critical event $event has no fault class"
done
while read -r line; do
	breach "$line: use ALARM_SEVERITY() and a row of $alarms"
done < <(grep -rnE --exclude-dir=notify \
    '(return| =|[?:,]|^)\s+DROVER_SEVERITY_CRITICAL' console/ui daemon/core)

mapfile -t readers < <(printf '%s\n' "${sources[@]}" |
    grep -E '^(daemon|lib/[a-z]+)/.*\.[ch]$' | grep -v '^lib/config/')
while read -r kind section name; do
	parameters=$((parameters + 1))
	if [ "$kind" = LIST_PARAMETER ]; then
		# Match access by index or through a pointer to a list element.
		pattern="\(${section}\[[^]]*\]\.\|\(entry\|backend\)->\)"
		pattern="$pattern$name\(_ms\|_bytes\)\?\>"
	else
		pattern="$section\.$name\(_ms\|_bytes\)\?\>"
	fi
	grep -q "$pattern" "${readers[@]}" ||
	    breach "config.def: no code reads $section.$name"
done < <(sed -n \
    's/^\(LIST_\)*PARAMETER(\([a-z_.]*\), \([a-z_]*\),.*/\1PARAMETER \2 \3/p' \
    include/drover/tables/config*.def)
[ $parameters -gt 0 ] || breach "config.def: found no parameters"
echo "$parameters parameters, $failures violations"
[ $failures -eq 0 ]

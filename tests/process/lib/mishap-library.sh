# Functions for the chaos tests, which put nodes through the ordinary mishaps of
# a machine.  Source this file after cluster-library.sh or network-library.sh.

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes

: >"$work/notified.log"
install /dev/stdin "$work/notify" <<END
#!/bin/sh
echo "\$DROVER_ID \$DROVER_STATE \$DROVER_CLASS \$DROVER_TEXT" \
    >>"$work/notified.log"
END

# mishap_lines PORT: print the configuration of a backend and of the receiver.
mishap_lines() {
	printf '%s\n' backends: \
	    "  - {name: mock, kind: ollama, url: 'http://127.0.0.1:$1'}" \
	    notify: "  - {name: file, command: $work/notify, delay: 0s," \
	    '     group: false}'
}

# infer NODE MODEL [CURL OPTION...]: succeed if a request to the router does.
infer() {
	# shellcheck disable=SC2046
	$(place_of "$1") curl -sf -m "${client_timeout:-30}" -o /dev/null \
	    "$(router_of "$1")/api/generate" "${@:3}" \
	    -d "{\"model\":\"$2\",\"prompt\":\"x\",\"stream\":false}"
}

# open_faults NODE CLASSES: print the IDs of the open faults whose class matches
# the regular expression.
open_faults() {
	"$bin/droverstat" -d "$work/$1/run" -t fault -c id,class,state |
	    awk -v classes="^($2)\$" '$2 ~ classes &&
	    $3 !~ /^(suspected|cleared|resolved|closed)$/ { print $1 }'
}

# is_reported NODE CLASSES [TEXT]: succeed if such a fault is open and its last
# notification says so.
is_reported() {
	local id
	for id in $(open_faults "$1" "$2"); do
		! grep "^$id " "$work/notified.log" | tail -n 1 |
		    grep -v "^$id over " | finds -e "${3:-}" || return 0
	done
	return 1
}

is_clear() {
	has "$1" version .reply && [ -z "$(open_faults "$@")" ]
}

await_report() {
	await_within 120 "a notification of $2 ${3:-}" is_reported "$@"
}

# await_end NODE CLASSES: wait for the faults to end, without sending requests.
await_end() {
	await_within 180 "the end of $2" is_clear "$@"
}

# The classes that can explain failing requests.  A busy machine opens others.
outage_classes='requests.failing|peer.unreachable|net.mtu|files.limit'
outage_classes+='|backend.(crash|stuck|badoutput|empty)|node.(down|isolated)'
outage_classes+='|model.(failing|unavailable)|listen.failed'

# check_invariant NODE MODEL: sustained client failures imply an open fault and
# a notification.  Send requests until ten in a row succeed, or until a failure
# has both.
check_invariant() {
	local successes=0
	await_within 120 "a fault for the requests for $2 that fail at $1" \
	    serves_or_reports "$@"
}
serves_or_reports() {
	if client_timeout=5 infer "$1" "$2"; then
		[ $((++successes)) -ge 10 ]
	else
		successes=0
		is_reported "$1" "$outage_classes"
	fi
}

# doctor_of NODE: run "droverctl doctor" on a node.
doctor_of() {
	# shellcheck disable=SC2046
	$(place_of "$1") "$bin/droverctl" -d "$work/$1/run" doctor \
	    --file "$work/$1/drover.conf" --state-directory "$work/$1/state"
}

# child_of NODE NAME: print the process id of the newest such child of droverd.
child_of() {
	pgrep -n -P "$(pid_of_node "$1")" -x "drover-$2"
}

#!/bin/bash
# A restore lists the credentials that it brings back, is refused on a node that
# has not left its cluster, and works under a new node name.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

run() {
	ctl "$@" >"$work/out" 2>&1 || fail "$*: $(cat "$work/out")"
}

# restore NODE [OPTION...]
restore() {
	install -d -m 700 "$work/$1/state"
	ctl "$1" "${@:2}" restore "$work/backup" -y --state-directory \
	    "$work/$1/state" >"$work/out" 2>&1
}

expect_revived() {
	local listed
	listed=$(jq -r '[.credentials[] | .kind + ":" + (.account // .name)] |
	    join(" ")' "$work/out")
	[ "$listed" = "$1" ] || fail "the restore lists \"$listed\", not \"$1\""
}

configure n1
run_node n1
await "n1 to start" has n1 cluster/status '.state.feature_level >= 19'
for name in kept revoked rotated; do
	run n1 key put $name
done
run n1 account put alice admin
run n1 account put bob admin
run n1 -j account token alice --expires 1h
token=$(jq -r .id "$work/out")
run n1 backup "$work/backup"
run n1 key revoke revoked
run n1 key rotate rotated
run n1 account revoke "$token"
run n1 account put bob viewer
stop_node n1
restore n1 -j || fail "$(cat "$work/out")"
expect_revived 'key:revoked key:rotated account:bob token:alice'

# The default is droverd's configured directory.  Root would select the service.
if [ ! -e /var/lib/drover ]; then
	mkdir -p "$work/xdg/drover" "$work/elsewhere"
	echo "node: {state_directory: $work/elsewhere}" \
	    >"$work/xdg/drover/drover.conf"
	XDG_CONFIG_HOME=$work/xdg XDG_STATE_HOME=$work/xdg \
	    "$bin/droverctl" restore "$work/backup" -y >"$work/out"
	[ -s "$work/elsewhere/state.db" ] ||
	    fail "node.state_directory was ignored: $(cat "$work/out")"
	echo "mistyped: 1" >>"$work/xdg/drover/drover.conf"
	XDG_CONFIG_HOME=$work/xdg XDG_STATE_HOME=$work/xdg \
	    "$bin/droverctl" restore "$work/backup" -y >"$work/out" 2>&1
	grep -q 'warning: cannot load .*/drover.conf' "$work/out" ||
	    fail "an invalid file was silently ignored: $(cat "$work/out")"
fi

if have_root; then
	install -d -o nobody "$work/linked"
	: >"$work/unrelated"
	ln -s "$work/unrelated" "$work/linked/state.db-lock"
	"$bin/droverctl" restore "$work/backup" -y --state-directory \
	    "$work/linked" >"$work/out" 2>&1 || :
	[ -O "$work/unrelated" ] || fail "the restore gave away a linked file"

	# Links that the directory's owner made must not lead root to write.
	mkdir -p "$work/foreign/log"
	for name in state.db-lock usage.db cluster; do
		install -d -o nobody "$work/link-$name"
		target=$work/foreign/$name
		[ $name != cluster ] || target=$work/foreign
		ln -s "$target" "$work/link-$name/$name"
		"$bin/droverctl" restore "$work/backup" -y --state-directory \
		    "$work/link-$name" >"$work/out" 2>&1 || :
	done
	[ "$(ls "$work/foreign")" = log ] ||
	    fail "the restore wrote through links: $(ls "$work/foreign")"

	# By default, root in a container lacks this capability.
	chmod 711 "$work"
	chmod 600 "$work/backup"
	install -d -o nobody "$work/contained"
	setpriv --bounding-set -dac_read_search "$bin/droverctl" restore \
	    "$work/backup" -y --state-directory "$work/contained" \
	    >"$work/out" 2>&1 || fail "in a container: $(cat "$work/out")"
fi

run_node n1
await "the restored state" has n1 keys '.keys | length == 3'
run n1 cluster init test
run n1 backup --overwrite "$work/backup"
stop_node n1
! restore n1 && grep -q 'droverd leave' "$work/out" ||
    fail "a restore without leaving the cluster: $(cat "$work/out")"

restore n2 || fail "$(cat "$work/out")"
grep -q 'droverctl key revoke kept$' "$work/out" ||
    fail "a new machine lists no credentials: $(cat "$work/out")"
configure n2
run_node n2
await "n2 to add itself" has n2 'audit?limit=100' \
    '.audit | any(.verb == "node.register" and .object == "node/n2")'
run n2 cluster init test
configure n3
join n3 "$(invite n2)" || fail "$(cat "$work/invite.err" "$work/join.out")"
run_node n3
await "n3 to join the restored cluster" is_up n2 n3
has n2 'audit?limit=1000' '.audit | all(.reply < 3000)' ||
    fail "entries were refused: $(ctl n2 audit)"
await "n1 to be removed" ctl n2 cluster remove n1 -y

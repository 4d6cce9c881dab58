#!/bin/bash
# A restore keeps revocations, lists other credentials that it brings back, is
# refused on a node that has not left its cluster, and works under a new name.
# A backup says so if it lacks the usage counters.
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

# expect MEMBER WORDS: the restore's JSON lists these names.
expect() {
	local listed
	listed=$(jq -r "[.$1[] | .name? // .] | sort | join(\" \")" "$work/out")
	[ "$listed" = "$(xargs -n1 <<<"$2" | LC_ALL=C sort | xargs)" ] ||
	    fail "$1 lists \"$listed\", not \"$2\""
}

configure n1
run_node n1
await "n1 to start" has n1 cluster/status '.state.feature_level >= 19'
for name in kept revoked rotated expired; do
	run n1 key put $name --manage
done
run n1 account put alice admin
run n1 account put bob admin
run n1 account put carol admin
run n1 -j account token alice --expires 1h
token=$(jq -r .id "$work/out")
run n1 backup "$work/backup"
run n1 key revoke revoked
run n1 key rotate rotated
run n1 account revoke "$token"
run n1 account put bob viewer
run n1 account remove carol
run n1 key put expired --expires 1h --no-manage
run n1 key put kept --daily-tokens 5
stop_node n1
secrets() {
	python3 -c 'import json, sqlite3, sys
print(json.dumps(sqlite3.connect(sys.argv[1]).execute("""SELECT name, hash,
    manage, (expires_ms > 0) * (made_wall_ms + expires_ms - made_ms)
    FROM key ORDER BY name""").fetchall()))' "$work/n1/state/state.db"
}
secrets >"$work/secrets"
restore n1 -j || fail "$(cat "$work/out")"
expect revocations "revoked rotated expired $token bob carol"
expect credentials kept
expect unreadable ''
# An expiry is converted between two clocks, which are read one after the other.
secrets | jq -e --argjson old "$(<"$work/secrets")" '[., $old] | transpose |
    all(.[0][:3] == .[1][:3] and (.[0][3] - .[1][3] | fabs) < 1000)' ||
    fail "the keys differ: $(secrets)"

# The state that the first restore set aside still knows the revocations.
echo damaged >"$work/n1/state/state.db"
restore n1 -j || fail "$(cat "$work/out")"
expect revocations "revoked rotated expired $token bob carol"
expect unreadable "$work/n1/state/state.db"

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
[ -e "$work/n2/state/trusted-users" ] ||
    fail "the first start would trust every server, as after an upgrade"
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
run n2 -j cluster token
invitation=$(jq -r .id "$work/out")
run n2 backup --overwrite "$work/backup"
await "n1 to be removed" ctl n2 cluster remove n1 -y
run n2 cluster revoke "$invitation"
stop_node n2
install -d -m 700 "$work/n4/state"
cp "$work"/n2/state/state.db* "$work/n4/state"
restore n4 -j || fail "$(cat "$work/out")"
expect revocations "n1 $invitation"

rm "$work"/n4/state/usage.db*
mkdir "$work/n4/state/usage.db"
configure n4
run_node n4
await "n4 to start" has n4 keys '.keys | length == 3'
status=0
ctl n4 backup "$work/partial" >"$work/out" 2>&1 || status=$?
[ $status = 2 ] && [ -s "$work/partial" ] &&
    grep -q 'lacks the usage counters' "$work/out" ||
    fail "a backup without counters exited with $status: $(cat "$work/out")"

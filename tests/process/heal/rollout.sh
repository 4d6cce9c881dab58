#!/bin/bash
# Benchmarks and rollouts on two mock backends: refusals, a failed upgrade hook,
# a slower version, which is undone before it reaches the second backend, a
# cancellation, and a failed check with no version to return to.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
time_scale 10

mkdir -m 0700 "$work/hooks"
hook() {
	printf '#!/bin/sh\necho "%s $4 $5" >>%s\n%s\n' "$1" "$work/calls" "$2" \
	    >"$work/hooks/backend.$1"
	chmod 0700 "$work/hooks/backend.$1"
}
# said STATUS PATTERN VERB...: run droverctl, and check its status and output.
said() {
	local status=0 wanted=$1 pattern=$2
	shift 2
	ctl n1 -t 200 "$@" >"$work/said" 2>&1 || status=$?
	cat "$work/said"
	[ "$status" -eq "$wanted" ] || fail "$*: status $status, not $wanted"
	grep -q -- "$pattern" "$work/said" || fail "$*: no $pattern"
}
in_service() {
	has n1 backends '[.backends[] | select(.state == "up" and
	    (.quarantined | IN(false, "no")))] | length == 2'
}

a=$(free_port) b=$(free_port) c=$(free_port) d=$(free_port)
mock aaaa "$a"
mock bbbb "$b"
hook restart :
configure n1 'healing:' "  hooks: $work/hooks" 'backends:' \
    "  - {name: a, url: \"http://127.0.0.1:$a\"}" \
    "  - {name: b, url: \"http://127.0.0.1:$b\"}"
run_node n1
await "both replicas" has n1 models \
    '[.models[] | select(.state == "loaded")] | length == 2'
await "the feature level" has n1 cluster/status '.state.feature_level >= 17'

said 3 'matches no backend that has other' bench other
said 3 '"n9" matches no backend' rollout n9 -r test
said 3 'invalid version' rollout all --to '1; reboot' -r test
said 3 'does not have that model' rollout all --check-model other -r test
said 3 'n1/a: its hook backend.upgrade' rollout all --to 2 -r test
said 0 'then runs on n1/b' rollout all --preview

# A failed replica does not end a benchmark.
behave "$a" fail
said 3 'n1/a .*cannot measure .*HTTP 500' bench mock
behave "$a" good
said 0 'n1/b .* 100 % *plausible' benchmarks mock
await "both backends to serve" in_service

hook upgrade 'echo "no such package"; exit 1'
said 3 'its hook backend.upgrade' rollout all --to 2 -r test
hook downgrade "curl -sf --noproxy '*' 127.0.0.1:$a/mock/good"
await "the hooks" has n1 nodes '.nodes[0].upgrade_hooks == "yes"'
chmod 0600 "$work/hooks/backend.downgrade"
await "the mode" has n1 nodes '.nodes[0].upgrade_hooks == "no"'
said 3 'its hook backend.upgrade' rollout all --to 2 -r test
has n1 rollouts '.rollouts == []' || fail "a refused rollout started"
chmod 0700 "$work/hooks/backend.downgrade"
await "the hooks" has n1 nodes '.nodes[0].upgrade_hooks == "yes"'
await "both backends to serve" in_service
said 3 'n1/a .*rolled-back .*no such package' rollout all --to 2 -r test -w
hook upgrade "curl -sf --noproxy '*' 127.0.0.1:$a/mock/crawl"
await "both backends to serve" in_service
said 3 'n1/a .*rolled-back .*% slower' rollout all --to 3 -r test -w
grep -q 'n1/b .*not started' "$work/said" || fail "the rollout went on"
[ "$(cut -d ' ' -f 1,2 "$work/calls" | xargs)" = "upgrade n1/a downgrade n1/a \
restart n1/a upgrade n1/a restart n1/a downgrade n1/a restart n1/a" ] ||
    fail "$(cat "$work/calls")"
await "both backends to serve" in_service

echo "the ID of a rollout stops it on a later backend"
hook restart "[ \$4 = n1/a ] || until [ -e $work/go ]; do sleep 0.1; done"
hook upgrade :
said 0 'rollout .* started' rollout all --to 4 --tolerance 99 -r test
id=$(ask n1 rollouts | jq '.rollouts[-1].series')
await_within 100 "the second restart" grep -q 'restart n1/b' "$work/calls"
said 3 "stop that with droverctl reject $id" rollback "$id" -r test
said 0 'n1/a keeps version 4' reject "$id" -r 'changed my mind'
grep -q "droverctl rollback R$id" "$work/said" || fail "no advice"
no_match 'n1/b keeps' "$work/said" || fail "n1/b is being restored"
touch "$work/go"
await "the rollback" has n1 rollouts '.rollouts[-2:] | map(.state) ==
    ["succeeded", "rolled-back"] and (.[0].result | test("^passed"))'
await "both backends to serve" in_service

echo "a backend that fails its check after a restart stays out of service"
hook restart "curl -sf --noproxy '*' 127.0.0.1:$a/mock/crawl"
said 3 'stays out of service' rollout n1/a -r test -w
has n1 backends '.backends[] | select(.name == "a") | .quarantined |
    IN(true, "yes")' || fail "the backend returned to service"

echo "a last replica on a later backend is refused before the first changes"
mock cccc "$c" -m single
mock dddd "$d"
configure n1 'healing:' "  hooks: $work/hooks" 'backends:' \
    "  - {name: b, url: \"http://127.0.0.1:$b\"}" \
    "  - {name: c, url: \"http://127.0.0.1:$c\"}" \
    "  - {name: d, url: \"http://127.0.0.1:$d\"}"
ctl n1 config reload
await "the new replicas" has n1 models '[.models[] |
    select(.state == "loaded" and .backend != "a")] | length == 3'
said 3 'single on n1/c.*--force b' rollout b c -r test
said 0 'n1/c, which has the last replica of single' \
    rollout b c --force b --preview

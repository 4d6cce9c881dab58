#!/bin/bash
# Usage totals count each request once, on the node that received it, and
# survive upgrades, crashes and the loss of a node.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
port=$((port_base + 15))
mock b001 $port -s 8
found_cluster
seat=--plain join_node n2 'backends:' '  - name: mock' \
    "    url: http://127.0.0.1:$port"
secret=$(ctl n1 key put ann 2>"$work/advice")

# send NODE MODEL [CURL OPTION...]: print the status of a request by ann.
send() {
	curl -sSN --max-time 20 -o "$work/answer" -w '%{http_code}' "${@:3}" \
	    -H "X-Api-Key: $secret" "http://$(router_of "$1")/api/generate" \
	    -d "{\"model\": \"$2\", \"prompt\": \"#1 \"}"
}
lists_model() {
	curl -sS -H "X-Api-Key: $secret" "http://$(router_of "$1")/api/tags" |
	    finds mock
}
# counts NODE REQUESTS: check the total that a node reports.
counts() {
	has "$1" usage ".complete and .total.requests == $2"
}
barrier n1
await 'n1 to know the key and the model' lists_model n1
await 'n2 to know the key and the model' lists_model n2

# n1 forwards these to n2.
[ "$(send n1 mock)" = 200 ] || fail "$(<"$work/answer")"
tokens=$(jq -s '.[-1] | .prompt_eval_count + .eval_count' "$work/answer")
[ "$(send n1 mock:latest)$(send n2 mock)$(send n2 none)" = 200200404 ] ||
    fail "$(<"$work/answer")"
await 'the non-member to report 4 requests' counts n2 4
ctl n2 usage --by node,model --csv | cut -d, -f1-4 >"$work/csv.log"
diff - "$work/csv.log" <<'END' || fail 'wrong CSV'
node,model,requests,errors
"n1","mock",2,0
"n2","(unknown)",1,1
"n2","mock",1,0
END
for period in hour minute; do
	ctl n2 usage --by $period,key --csv >"$work/csv.log"
	awk -F, '/^"[-0-9]+T[0-9:]+Z","ann",.*,true,0$/ { sum += $3 }
	    END { exit sum != 4 }' "$work/csv.log" ||
	    fail "wrong CSV by $period: $(<"$work/csv.log")"
done
at=$(($(date +%s) / 60 * 60 - 600))
[ "$(ctl n2 -j usage --by minute --since "$at" | jq -r .since)" = \
    "$(date -ud "@$at" +%FT%TZ)" ] || fail 'a Unix time is rounded to its day'
has n2 "usage/history?by=node&model=mock:latest&start=$(($(date +%s) - 1800))" \
    '[.curves[] | [.name, .total]] | sort == [["n1", 2], ["n2", 1]]' ||
    fail 'wrong curves'
has n2 "usage/history?model=$(printf 'm%.0s' {1..200})&start=$(date +%s)" \
    '.curves == []' || fail 'a long model name is refused'
logged_tokens_are() {
	jq -es 'map(select(.path == "/api/generate" and .status == 200) |
	    .prompt_tokens + .tokens) | add '"$1" "$work"/n?/state/access.log
}
await 'the access logs to be written' logged_tokens_are ">= 3 * $tokens"
logged_tokens_are "== 3 * $tokens" >/dev/null ||
    fail 'the access logs count tokens twice'

# The router is replaced, and the core is killed, under load.
at_n1=$(router_of n1)
start_load busy -c 8 -n 3000 -t 1000 -k 2 "${at_n1#*:}"
await 'the load to be counted' has n1 usage '.total.requests > 4'
kill -USR2 "$(pid_of_node n1)"
wait "${load_pids[busy]}"
await 'the replacement to leave no gap' has n1 usage .complete
kill_core n1
sent=$(jq .answered "$work/busy.json")
await "$sent more requests" has n1 usage \
    ".total.requests - .total.errors == $sent + 3"
await 'the crash to be reported as a gap' has n1 usage \
    '.missing | length == 1 and (.[0].reason | test("may have lost"))'
has n1 keys "[.usage[] | select(.key == \"ann\").tokens] | add ==
    3 * $tokens" || fail "droverctl keys lost tokens: $(ctl n1 keys)"

# A spreadsheet must not interpret a name as a formula.
ctl n1 key put ann --models mock --daily-tokens $((4 * tokens)) >/dev/null 2>&1
await 'the limit on models' output_has 403 send n1 '=1+1,\"x\"'
await 'the name in the CSV' output_has "^\"'=1+1,\"\"x\"\"\",[0-9]" \
    ctl n1 usage --by model --csv

# A flood of invented names is counted in full, in a bounded number of rows.
curl -sS -K <(for i in {1..300}; do
	[ "$i" = 1 ] || echo next
	printf '%s\n' "url = http://$at_n1/api/generate" \
	    "header = X-Api-Key:$secret" "data = {\"model\":\"flood$i\"}"
done) >"$work/flood"
await 'the flood to be counted' has n1 'usage?by=model' '(.usage | length <
    60) and ([.usage[] | select(.model | test("flood|other")).requests] |
    add == 300)'

# The budget covers both nodes, even if one is down and the other restarted.
await 'n2 to accept one more request' output_has 200 send n2 mock
await 'n1 to enforce the budget' output_has 429 send n1 other
kill_node n2
stop_node n1
# A reboot clears the runtime directory.
rm -r "$work/n1/run"
run_node n1
has_traffic() {
	"$bin/droverstat" -d "$work/n1/run" -S router -j -t traffic |
	    jq -e "any(.tables.traffic[]; .requests >= $sent)" >/dev/null
}
await 'the router to continue its counters' has_traffic
await 'the budget after a restart' output_has 429 send n1 other
await 'n2 to be reported as missing' has n1 'usage?by=node' \
    '(.complete | not) and .missing[0].node == "n2" and
    .usage[1].requests >= 3'
ctl n1 usage | finds '^incomplete: n2 is unreachable' || fail "$(ctl n1 usage)"

for wrong in '--by colour' '--since soon' '--since today --until yesterday' \
    '--by minute --since 9d --until 8d'; do
	# shellcheck disable=SC2086 # several words
	! ctl n1 usage $wrong 2>>"$work/wrong.log" || fail "accepted: $wrong"
done

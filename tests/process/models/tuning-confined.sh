#!/bin/bash
# Two real llama-servers are each confined to one CPU, as in a container, but
# start threads for the whole machine.  A lower thread count is kept, first on
# one and then on its peer, and no request is lost.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/tuning-library.sh"
[ "$(nproc)" -ge 2 ] && [ "$(nproc)" = "$(nproc --all)" ] ||
    not_applicable 'it needs two processors or more, and all that there are'
[ "$(lscpu -p=core | grep -v '^#' | sort -u | wc -l)" = "$(nproc)" ] ||
    not_applicable 'where cores have several threads, more are tried first'

real_install
port=$(free_port) peer=$(free_port)
server="$real/bin/llama-server --offline -m $real/tiny.gguf --alias tiny"
server="$server --metrics --port"
found_cluster "${tuning[@]}" 'backends:' \
    "$(entry tuned "$port" "taskset -c 0 $server $port" threads)" \
    "$(entry twin "$peer" "taskset -c 1 $server $peer" threads)"
tokens=32 ask_pair

# has_kept COUNT: succeed if COUNT backends have kept a new thread count.
has_kept() {
	has n1 'plans?ended=yes' "[.plans[] | select(.state == \"succeeded\" and
	    (.end_reason | test(\"^threads=[0-9]+ is kept\"))) | .target] |
	    unique | length == $1"
}
await_within 300 'the trial to end' \
    trial '.state | test("succeeded|rolled|failed")'
has_kept 1 || fail "$(ctl n1 plans --ended)"
await_within 500 'the peer to keep the value too' has_kept 2
for name in tuned twin; do
	output_has ' --threads ' command_of n1 "$name" ||
	    fail "$(command_of n1 "$name")"
done
ask n1 'plans?ended=yes' | jq -r '.plans[] | "\(.target): \(.end_reason)"'
await_answers

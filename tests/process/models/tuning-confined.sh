#!/bin/bash
# Two real llama-servers with their defaults are each given one processor, as in
# a container, and take threads for the whole machine all the same: fewer are
# kept, first by one and then by its peer, and no request is lost.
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

# has_kept COUNT: backends.
has_kept() {
	has n1 'plans?ended=yes' "[.plans[] | select(.state == \"succeeded\" and
	    (.end_reason | test(\"^threads=[0-9]+ is kept\"))) | .target] |
	    unique | length == $1"
}
await 300 'the trial to end' trial '.state | test("succeeded|rolled|failed")'
has_kept 1 || fail "$(ctl n1 plans --ended)"
await 500 'its peer to keep that too' has_kept 2
for name in tuned twin; do
	output_has ' --threads ' command_of n1 "$name" ||
	    fail "$(command_of n1 "$name")"
done
ask n1 'plans?ended=yes' | jq -r '.plans[] | "\(.target): \(.end_reason)"'
await_answers

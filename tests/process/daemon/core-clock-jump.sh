#!/bin/bash
# When the wall clock jumps, the core reports it and keeps sampling.  The start
# of everything that is still running moves with it, so that its age is kept.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 10

server=$(free_port) doomed=$(free_port)
start doomed "$tests/helpers/held-server" "$doomed" "$work/release"
doomed_pid=$last
start server "$tests/helpers/held-server" "$server" "$work/release"
routers=yes configure n1 backends: \
    "  - {name: up, kind: ollama, url: 'http://127.0.0.1:$server'}" \
    "  - {name: down, kind: ollama, url: 'http://127.0.0.1:$doomed'}"
printf '\0' >"$work/n1/clock"
LD_PRELOAD=$DROVER_BUILD/tests/programs/libstep-clock.so \
    STEP_CLOCK_FILE=$work/n1/clock run_node n1

generate() {
	curl -fsN --noproxy '*' "$(router_of n1)/api/generate" \
	    -d "{\"model\": \"tiny\", \"prompt\": \"$1\"}"
}
await "both backends" has n1 backends '[.backends[].state] == ["up", "up"]'
kill "$doomed_pid"
await "the server to exit" gone "$doomed_pid"
await "the router" generate hello
start client generate hold
ctl n1 hold n1 --for 1h -r test

# Print the start of each thing in seconds.
starts() {
	"$bin/droverstat" -d "$work/n1/run" -j \
	    -t fault,hold,process,request | jq -ec '.tables | [
	    (.fault | map(select(.target == "n1/down"))[0].since),
	    .hold[0].since,
	    (.process[] | select(.name == "parent", .name == "core").started),
	    (.request | map(select(.state == "running"))[0].started)] |
	    select(length == 5 and all(. != null)) | map(. / 1e9 | round)'
}
await "a fault, a hold and a request" starts
before=$(starts)
# moved SECONDS
moved() {
	starts | jq -e --argjson before "$before" \
	    "[., \$before] | transpose | all(.[0] - .[1] - $1 | fabs < 3)"
}
api_start_ms() {
	ask n1 faults | jq '.faults |
	    map(select(.target == "n1/down"))[0].first_wall_ms'
}
first_ms=$(api_start_ms)

# The offset is in units of ten minutes; see step-clock.c.
printf '\372' 1<>"$work/n1/clock"
await "the clock jump is reported" grep -q 'clock.jump.*-3600' "$work/n1.log"
await "the starts to move back" moved -3600
[ "$(grep -c clock.jump "$work/n1.log")" -eq 1 ] ||
    fail "the event was not reported exactly once"

printf '\1' 1<>"$work/n1/clock"
await "sampling continues" grep -q 'clock.jump.*+4200' "$work/n1.log"
await "the starts to move ahead" moved 600
[ $((($(api_start_ms) - first_ms + 3000) / 6000)) -eq 100 ] ||
    fail "the API has another start: $(ask n1 faults)"

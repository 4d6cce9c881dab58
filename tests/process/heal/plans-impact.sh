#!/bin/bash
# The GPUs of the only node that has a model overheat.  Every preview of the
# drain plan names the model, and the approved plan does not take it down.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
time_scale 4

# Both GPUs of the fake NVML library report thermal throttling.
port=$((port_base + 1))
mock b001 "$port"
cat >"$work/drover.conf" <<END
node:
  name: n1
collect:
  interval: 200ms
  nvml_library: $DROVER_BUILD/tests/libfake-nvml-new.so
  kernel_log: /dev/null
backend:
  discover: false
  probe_timeout: 30s
backends:
  - name: one
    url: http://127.0.0.1:$port
router:
  listen: ""
  peers: ""
policies:
  - name: heat
    class: gpu.thermal
    allow: drain
END
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"

ctl() {
	"$bin/droverctl" -d "$work/run" "$@"
}

# json_is FILTER COMMAND...
json_is() {
	local filter=$1 shown
	shift
	shown=$(ctl -j "$@") && jq -e "$filter" >/dev/null <<<"$shown"
}

drains='[.plans[] | select(.strategy == "drain")]'
await "the model to be listed" json_is '.models | length > 0' models
model=$(ctl -j models | jq -r '.models[0].name')
await_within 120 "a drain plan" json_is "$drains | length > 0" plans
id=$(ctl -j plans | jq "$drains | .[0].id")

impact="unavailable: .*$model"
await "the plan to name the model" output_has "^impact: $impact" \
    ctl plan "$id"
await "the preview to name the model" output_has "^impact: $impact" \
    ctl approve "$id" -r hot --preview
await "the simulation to name the model" output_has \
    "^plan $id impact: $impact" ctl simulate --plan "$id"
await "the plan table to name the model" output_has "$impact" \
    "$bin/droverstat" -d "$work/run" -t plan -c impact
await "the simulation to be denied" json_is '.end == "denied" and
    .plans[0].impact.models[0].unavailable' simulate --plan "$id" --approve

ctl approve "$id" -r hot >/dev/null || fail "cannot approve the plan"
await "G1 to block the plan" output_has '^blocked by guard min-ready' \
    ctl plan "$id"
json_is '.plans[0].state == "approved"' plan "$id" || fail "$(ctl plan "$id")"

# Both GPUs are hot, and the one plan covers both faults.
plan_covers_both() {
	"$bin/droverstat" -d "$work/run" -j | jq -e --argjson id "$id" \
	    '[.tables.fault[] | select(.class == "gpu.thermal") | .plan] ==
	    [$id, $id]' >/dev/null
}
await "both faults to name the plan" plan_covers_both
json_is "$drains | length == 1" plans --ended || fail "$(ctl plans --ended)"

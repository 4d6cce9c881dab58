#!/bin/bash
# Test faults that only a server's responses reveal: a model that should be
# loaded in a real Ollama but is not, and garbage output, which needs the
# stand-in.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/healing-library.sh"
time_scale 4

real_install
stand_in_start ollama 0
mad=$real_pid mad_url=$real_url
real_start ollama 0
router=127.0.0.1:$(free_port)
cat >"$work/drover.conf" <<END
node:
  name: n1
collect:
  interval: 200ms
backend:
  probe_interval: 200ms
  canary_interval: 1s
backends:
  - name: ollama
    url: $real_url
    models: tiny:latest
  - name: mad
    url: $mad_url
router:
  listen: $router
  peers: ""
routes:
  - model: "*"
    policy: round-robin
END
launch

# plan_for CLASS: print the plan's id.  A busy machine may cause unrelated
# plans.
plan_for() {
	"$ctl" -j plans | jq --arg class "$1" \
	    'first(.plans[] | select(.class == $class)).id'
}

# Ollama has the model on disk, and would load it only on the first request.
await "the model is missing" fault model.missing '.state == "planned" and
    .target == "n1/ollama" and .device == "tiny:latest"'
await "a plan to load the model is proposed" plan '.state == "proposed" and
    .strategy == "model.load"' model.missing
"$ctl" approve "$(plan_for model.missing)" -r "load it" >/dev/null ||
    fail "cannot approve the plan"
await "the model is loaded" plan '.state == "succeeded"' model.missing
fault model.missing '.state == "resolved"' || fail "$("$ctl" faults)"
output_has '"name":"tiny:latest"' curl -sS "$real_url/api/ps" ||
    fail 'Ollama has not loaded the model'

models_are() {
	"$ctl" -j models | jq -e "any(.models[]; $1)" >/dev/null
}

# talk COMMAND...: send one request from each of three addresses, so that each
# client reaches both servers in turn, and then run COMMAND.
talk() {
	local address
	for address in 127.0.0.1 127.0.0.2 127.0.0.3; do
		curl -sS --noproxy '*' --max-time 20 --interface "$address" \
		    "http://$router/api/generate" -d "{\"model\": \"tiny\",
		    \"prompt\": \"$RANDOM\",
		    \"options\": {\"num_predict\": 30}}" \
		    >"$work/talk.log" || return 1
	done
	"$@"
}

# The stand-in gives valid output first, and then garbage.  Once that is
# detected it gets no more requests, so only a canary can clear the fault.
real_url=$mad_url
real_post /api/generate '{"model": "tiny", "prompt": "a", "stream": false}' \
    >"$work/generated.log"
await "the model is shown as loaded" models_are \
    '.backend == "mad" and .state == "loaded"'
kill -USR2 "$mad"
await "bad output is detected" talk fault backend.badoutput \
    '.state == "planned" and .target == "n1/mad"'
"$ctl" reject "$(plan_for backend.badoutput)" -r "I look first" >/dev/null ||
    fail "cannot reject the plan"
kill -USR2 "$mad"
await "the output is valid again" fault backend.badoutput \
    '.state == "cleared"'
! fault backend.stuck 'true' ||
    fail "unexpected backend.stuck: $("$ctl" faults)"
finish

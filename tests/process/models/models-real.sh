#!/bin/bash
# What only a model server's own words tell: a model that should be in the
# memory of a real Ollama and is not, and nonsense instead of tokens, which
# needs a program of ours.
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

# plan_for CLASS: its number.  A busy machine may have plans of its own.
plan_for() {
	"$ctl" -j plans | jq --arg class "$1" \
	    'first(.plans[] | select(.class == $class)).id'
}

# Ollama has it on disk and loads it for the first who asks.
await 60 "the model is missing" fault model.missing '.state == "planned" and
    .target == "n1/ollama" and .device == "tiny:latest"'
await 10 "it is proposed to load it" plan '.state == "proposed" and
    .strategy == "model.load"' model.missing
"$ctl" approve "$(plan_for model.missing)" -r "load it" >/dev/null ||
    fail "approve"
await 60 "it is loaded" plan '.state == "succeeded"' model.missing
fault model.missing '.state == "resolved"' || fail "$("$ctl" faults)"
output_has '"name":"tiny:latest"' curl -sS "$real_url/api/ps" ||
    fail 'Ollama has not loaded it'

models_are() {
	"$ctl" -j models | jq -e "any(.models[]; $1)" >/dev/null
}

# talk COMMAND...: three callers ask in turn, so that each of them reaches
# both servers.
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

# Good answers first, then others.  Nobody asks it any more once that is known:
# a canary tells that it is well.
real_url=$mad_url
real_post /api/generate '{"model": "tiny", "prompt": "a", "stream": false}' \
    >"$work/generated.log"
await 60 "it is known to have its model in memory" models_are \
    '.backend == "mad" and .state == "loaded"'
kill -USR2 "$mad"
await 60 "nonsense is found" talk fault backend.badoutput \
    '.state == "planned" and .target == "n1/mad"'
"$ctl" reject "$(plan_for backend.badoutput)" -r "I look first" >/dev/null ||
    fail "reject"
kill -USR2 "$mad"
await 60 "it talks sense again" fault backend.badoutput \
    '.state == "cleared"'
! fault backend.stuck 'true' || fail "stuck: $("$ctl" faults)"
finish

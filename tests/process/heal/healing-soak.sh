#!/bin/bash
# Run a real Ollama and a real llama-server under "stage: auto" for
# DROVER_SOAK_S seconds (two hours), with long and cancelled requests and bursts
# of CPU load.  No working process may be killed.  Prints every fault and every
# plan.  DROVER_SOAK_REST (0.2) is the pause after a request, as a multiple of
# its duration.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/healing-library.sh"
. "$tests/lib/ledger-library.sh"
real_install
cleanup_test() {
	real_end
}

real_start ollama 0 OLLAMA_KEEP_ALIVE=24h
ollama_port=$real_port
real_models vectors
printf 'FROM %s\nPARAMETER num_thread 1\nPARAMETER frequency_penalty 0.5\n%s\n' \
    "$real/large.gguf" "$with_tools" >"$work/Modelfile"
HOME=$work OLLAMA_HOST=127.0.0.1:$ollama_port "$real/bin/ollama" create large \
    -f "$work/Modelfile" >"$work/create.log" 2>&1 || fail "cannot create large"
real_start llama-server 0 -m "$real/large.gguf" --alias other -np 1 --ignore-eos
llama_port=$real_port

router=$(free_port)
cat >"$work/drover.conf" <<END
node:
  name: n1
router:
  listen: 127.0.0.1:$router
backend:
  discover: false
backends:
  - name: ollama
    url: http://127.0.0.1:$ollama_port
    command: $work/ollama-$ollama_port
  - name: llama
    url: http://127.0.0.1:$llama_port
    command: $work/llama-server-$llama_port
policies:
  - name: automatic
    stage: auto
END
launch
await "Ollama to be up" backend_is up ollama
await "llama-server to be up" backend_is up llama

# Closed faults leave the list, so collect them while the test runs.
collect_faults() {
	while sleep 10; do
		"$ctl" -j faults | jq -r '.faults[] |
		    [.id, .class, .severity, .target, .text] | @tsv' || true
	done
}
start faults collect_faults
status=0
python3 "$tests/helpers/soak-clients.py" "${DROVER_SOAK_S:-7200}" \
    "$router" "$ollama_port" "$llama_port" "DROVER_TEST=$work" || status=$?
echo "Faults:"
awk -F '\t' '!seen[$1]++' "$work/faults.log"
echo "Plans:"
"$ctl" plans --ended
[ $status = 0 ] || fail "a working server was killed"
finish

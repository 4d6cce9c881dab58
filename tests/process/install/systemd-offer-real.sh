#!/bin/bash
# A real Ollama, set up as its installer does, is offered a second slot while
# eight clients use a trained model.  No client fails.  Without a peer, other load
# on the machine can hide the gain, so only tuning-gain-real.sh requires one.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/offer-library.sh"

trained=$("$DROVER_SOURCE/tests/real/install" trained) || skip "$trained"
# shellcheck disable=SC2034 # for machine-library.sh
nspawn_options=(--bind-ro="$trained:/srv/trained")
cp "$tests/helpers/busy-clients.py" "$work/share"
add_machine n1
put n1 /etc/systemd/system/ollama.service.d/threads.conf '[Service]' \
    'Environment=OMP_NUM_THREADS=1 MKL_NUM_THREADS=1'
install_ollama n1
put n1 /srv/Modelfile 'FROM /srv/trained/smol.gguf' 'PARAMETER num_thread 1'
on n1 ollama create smol -f /srv/Modelfile >"$work/create.out" 2>&1
configure_offer
install_drover n1
await "the owner" backend_is n1 ollama '.repair == "unit"'
await_within 120 "the model" on n1 curl -sf 127.0.0.1:11435/v1/completions \
    -d '{"model": "smol", "prompt": "a", "max_tokens": 1}'

start clients on n1 python3 /srv/share/busy-clients.py 11435 smol 8 /srv/stop
clients=$last
await_offer 900
on n1 droverctl approve "$plan" </dev/null >"$work/approve.log"
await_verdict 1500
on n1 touch /srv/stop
wait "$clients" || fail "requests were lost"
cat "$work/clients.log"
check_offered_once

#!/bin/bash
# Through drover, Ollama clients get responses from a llama-server that are
# equivalent to those of a real Ollama, including for invalid requests.  The
# ollama command line client works too.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

real_install
real_start llama-server 0
tiny=$real_url
real_start llama-server 0 -m "$real/vectors.gguf" --alias vectors --embeddings
router_run 'backends:' '  - name: tiny' "    url: $tiny" \
    '  - name: vectors' "    url: $real_url"
real_start ollama 0
real_models vectors
await 'both models' output_has '"tiny:latest".*"vectors:latest"' \
    curl -sS "$router/api/tags"
python3 "$DROVER_SOURCE/tests/real/answers.py" --like \
    "$DROVER_SOURCE/tests/real/translated.table" \
    "$DROVER_SOURCE/tests/real/translated.open" "$router" \
    "ollama=$real_url" || fail 'drover does not respond as Ollama does'

# ollama WORD...: run the ollama client against drover.
ollama() {
	HOME="$work" OLLAMA_HOST="$router" timeout 30 "$real/bin/ollama" \
	    "$@" </dev/null >"$work/ollama.log" 2>&1
}
# says PATTERN: require a match in its output.
says() {
	grep -qE "$1" "$work/ollama.log" || fail "ollama did not print $1"
}
ollama list || fail 'ollama list failed'
says '^tiny:latest'
ollama ps || fail 'ollama ps failed'
says '^tiny:latest.* Unknown +4096 .*Forever'
ollama show tiny || fail 'ollama show failed'
says 'context length +4096'
says '^ +completion'
ollama show vectors || fail 'ollama show failed'
says '^ +embedding *$'
ollama run vectors hello || fail 'ollama run failed'
! ollama stop tiny || fail 'a llama-server unloaded its model'
says 'keeps it in memory'

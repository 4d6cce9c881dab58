#!/bin/bash
# A model that was just created on another node's Ollama is served at once,
# before that node has published it.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
real_install
real_start ollama 0
found_cluster
join_node n2 'backends:' '  - name: ollama' "    url: $real_url"

# status PATH BODY: print the status from n1, which has no backend.
status() {
	curl -sS --max-time 60 -o "$work/answer.json" -w '%{http_code}' \
	    "http://$(router_of n1)$1" -d "$2"
}
gives() {
	[ "$(status "$2" "$3")" = "$1" ]
}
talk='"messages": [{"role": "user", "content": "a"}], "stream": false,
    "max_tokens": 2, "options": {"num_predict": 2}'
await "n1 to serve Ollama's model" \
    gives 200 /api/chat "{\"model\": \"tiny\", $talk}"
for path in /api/chat /v1/chat/completions /api/show; do
	name=new${path//\//-}
	real_post /api/copy "{\"source\": \"tiny\", \"destination\": \"$name\"}"
	gives 200 "$path" "{\"model\": \"$name\", $talk}" ||
	    fail "$path: $(cat "$work/answer.json")"
done
for path in /api/chat /api/show; do
	gives 404 "$path" "{\"model\": \"nobody\", $talk}" ||
	    fail "$path, unknown model: $(cat "$work/answer.json")"
done

#!/bin/bash
# Token counts, requests without a known model name, and idle connections, with
# several kinds of server.  The requests arrive at a node without backends.
# llama-server is real, and the other servers are mocks.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
key=none entry=n2
talk='"messages": [{"role": "user", "content": "hello"}], "input": "hello"'

# gives RESULT PATH [BODY]: RESULT is the status, followed by the backend or,
# for an estimate, by 1.
gives() {
	got=$(curl -sS --noproxy '*' --max-time 60 -o "$work/body" \
	    -w '%{http_code} %header{drover-backend}%header{drover-estimated}' \
	    -H "Authorization: Bearer $key" \
	    "http://$(router_of "$entry")$2" \
	    ${3:+-d "$3"})
	[ "${got% }" = "$1" ]
}
expect() {
	gives "$@" || fail "expected $*, got $got: $(cat "$work/body")"
}

# counts RESULT MODEL [PATH]
counts() {
	expect "$1" "${3:-/v1/messages/count_tokens}" \
	    "{\"model\": \"$2\", $talk}"
	jq -e '.input_tokens > 0' "$work/body" >/dev/null ||
	    fail "no count for $2: $(cat "$work/body")"
}

real_install
real_start llama-server 0
llama=$real_url
mock_server ollama ollama 0 other,big:cloud
ollama=$mock_url
mock_server vllm vllm 0 org/Big enable=/score slots=1
found_cluster 'backends:' '  - name: llama' "    url: $llama" \
    '  - name: ollama' "    url: $ollama" \
    '  - name: vllm' "    url: $mock_url" '    slots: 1'
seat=--plain join_node n2

echo "a path selects the only model whose server has it"
await "n2 to know the models" gives '200 n1/llama' /completion \
    '{"prompt": "a", "n_predict": 1}'
expect '200 n1/llama' /completions \
    '{"model": "any", "prompt": "a", "n_predict": 1}'
expect '200 n1/llama' /apply-template "{\"model\": \"any\", $talk}"
expect '200 n1/llama' '/props?model=any'
await "n2 to know vLLM" gives '200 n1/vllm' /score \
    '{"model": "any", "text_1": "a", "text_2": "b"}'
mock_control vllm | jq -e '.[-1].model == "org/Big"' >/dev/null ||
    fail "vLLM did not get its own name for the model"
expect 400 /tokenize '{"content": "a"}'
expect 404 /tokenize '{"model": "any", "content": "a"}'
expect 501 /apply-template "{\"model\": \"other\", $talk}"
for path in /v1/chat/completions /v1/embeddings /embedding; do
	expect 404 $path "{\"model\": \"any\", $talk}"
	grep -q drover-aliases "$work/body" || fail "no alias is suggested"
done

echo "counts run no model"
mock_control ollama -X DELETE
counts '200 n1/llama' tiny
counts '200 1' tiny /v1/responses/input_tokens
for path in /v1/messages/count_tokens /v1/responses/input_tokens \
    /v1/chat/completions/input_tokens; do
	counts '200 1' other $path
	counts '200 1' org/big $path
done
# The characters of a large body are not examined.
printf '{"model": "other", "messages": [{"role": "user", "content": "%s"}]}' \
    "$(head -c 6000000 <(yes 7) | tr '\n' ' ')" >"$work/large"
expect '200 1' /v1/messages/count_tokens "@$work/large"
jq -e '.input_tokens / 1000 | floor == 1500' "$work/body" >/dev/null ||
    fail "wrong count for a large body: $(cat "$work/body")"
expect 400 /v1/messages/count_tokens '{"model": "other"}'
expect 404 /v1/messages/count_tokens "{\"model\": \"any\", $talk}"
for name in ollama vllm; do
	mock_control $name | jq -e 'all(.path | test("tokens|show|score"))' \
	    >/dev/null || fail "$name got: $(mock_control $name)"
done

echo "a count does not wait for a slot"
mock_set vllm '{"faults": {"org/Big": "hold"}, "replies": [{"match":
    "^POST [^ ]*_tokens.*\"org/Big\"", "body": {"input_tokens": 77}}]}'
curl -sS --noproxy '*' -o /dev/null "http://$(router_of n2)/v1/completions" \
    -d '{"model": "org/Big", "prompt": "a", "max_tokens": 1}' &
held=$!
await "the slot to be taken" grep -q 'POST /v1/completions' "$work/vllm.log"
counts '200 n1/vllm' org/big
counts '200 n1/vllm' org/big /v1/responses/input_tokens
mock_set vllm '{"faults": {}}'
wait $held

echo "drover keeps no idle connection to llama-server"
# A poll can be in progress, but no connection may outlast many requests.  The
# requests would keep a pooled connection from expiring.
ports() {
	ss -Htn state established "dport = :${llama##*:}" | awk '{ print $3 }' |
	    sort
}
counts '200 n1/llama' tiny
before=$(ports)
for _ in {1..30}; do
	[ -n "$before" ] || break
	counts '200 n1/llama' tiny
	before=$(comm -12 <(ports) - <<<"$before")
done
[ -z "$before" ] || fail "connections stay open: $before"

echo "the key must allow the selected model"
key=$(ctl n1 key put narrow --models other 2>/dev/null)
await "n2 to know the key" gives 403 /apply-template "{$talk}"
expect 403 /completion '{"model": "any", "prompt": "a"}'
no_match tiny "$work/body" || fail "the refusal names a hidden model"
expect 403 /score '{"text_1": "a", "text_2": "b"}'
expect 403 /v1/messages/count_tokens "{\"model\": \"tiny\", $talk}"

echo "a cloud model needs the permission for hosted APIs, or a local caller"
cloud="{\"model\": \"big:cloud\", $talk}"
key=none
expect 404 /v1/chat/completions "$cloud"
entry=n1 expect '200 n1/ollama' /v1/chat/completions "$cloud"
key=$(ctl n1 key put paying --hosted 2>/dev/null)
await "n2 to know the key" gives '200 n1/ollama' /v1/chat/completions "$cloud"
key=$(ctl n1 key put plain 2>/dev/null)
await "n2 to know the key" gives 200 /api/tags
expect 403 /v1/chat/completions "$cloud"
# A copy of a cloud model has an ordinary name.
mock_set ollama '{"replies": [{"match": "^GET /api/tags", "body": {"models":
    [{"name": "other:latest", "remote_host": "https://ollama.com:443"}]}}]}'
await "the copy to be refused" gives 403 /v1/chat/completions \
    "{\"model\": \"other\", $talk}"
expect 200 /api/tags
no_match other "$work/body" || fail "the key's list has a cloud model"

echo "a sole generic server may have a model that it does not list"
mock_server generic openai 0 listed
configure n3 'backends:' '  - name: generic' "    url: $mock_url"
run_node n3
key=none entry=n3
await "n3 to know the server" gives '200 n3/generic' /v1/chat/completions \
    "{\"model\": \"listed\", $talk}"
counts '200 1' unlisted /v1/responses/input_tokens

#!/bin/bash
# Use a real LiteLLM proxy, in front of a real llama-server, as a hosted API.
# Every client API must work, and be charged what the provider reports.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/hosted-library.sh"

real_install
litellm=$("$DROVER_SOURCE/tests/bench/routers/install" litellm) ||
    skip "cannot install LiteLLM"
real_start llama-server 0 --alias tiny --ignore-eos
port=$(free_port)
key=sk-$(openssl rand -hex 24)
echo "$key" >"$work/api.key"
cat >"$work/litellm.yaml" <<END
general_settings: {master_key: $key}
model_list:
  - model_name: big
    litellm_params: {model: hosted_vllm/tiny, api_base: "$real_url/v1"}
END
# LiteLLM imports modules from "." and "../..", so both must be private.
mkdir -p "$work/litellm/empty"
start litellm env -C "$work/litellm/empty" LITELLM_LOCAL_MODEL_COST_MAP=True \
    "$litellm/bin/litellm" --host 127.0.0.1 --port "$port" --telemetry False \
    --config "$work/litellm.yaml"
await_within 400 "LiteLLM to start" curl -sf "127.0.0.1:$port/health/liveliness"
router_run 'backends:' "  - {name: api, url: \"http://127.0.0.1:$port/v1\"," \
    "    key_file: $work/api.key, hosted: true}"
use_key first --hosted
ctl alias set default absent hosted:api/big >/dev/null
await_within 120 "a response from LiteLLM" chat default hello '"max_tokens": 1'
billed=$(curl -sSf "127.0.0.1:$port/v1/chat/completions" \
    -H "Authorization: Bearer $key" -H 'Content-Type: application/json' \
    -d "$(chat_body big 'on we go' '"max_tokens": 8')" |
    jq -r '.usage | "[\(.prompt_tokens), \(.completion_tokens), 0]"')

count=0
while read -r path members; do
	for streams in false true; do
		use_key "k$((++count))" --hosted
		# LiteLLM would prefer this header to drover's key.
		post "$path" "$(chat_body default 'on we go' \
		    "\"stream\": $streams, $members")" \
		    -H 'X-LiteLLM-Api-Key: Bearer sk-wrong' >"$work/response.log"
		await "$path, stream $streams, to cost $billed" \
		    has_used "k$count" "[.prompt_tokens, .output_tokens,
		    .estimated_tokens] == $billed"
	done
done <<'END'
/v1/chat/completions "max_tokens": 8
/api/chat "options": {"num_predict": 8, "top_k": 20}
/v1/messages "max_tokens": 8
END

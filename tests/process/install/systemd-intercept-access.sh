#!/bin/bash
# Interception changes nobody's access to a real Ollama and llama-server, and is
# refused where it would.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/intercept-library.sh"
chat='{"messages": [{"role": "user", "content": "Hi"}], "max_tokens": 2}'

# set_firewall HOOK RULE: replace the operator's own table.
set_firewall() {
	on n1 nft "add table inet own; delete table inet own
	    table inet own { chain c { type filter hook $1 priority 0; $2; }; }"
}

add_machine n1
install_ollama n1
put n1 /etc/systemd/system/llama.service '[Service]' User=ollama \
    "ExecStart=/srv/real/llama.cpp/bin/llama-server --offline -t 1 -c 512 \
    -m /srv/real/tiny.gguf -a other --host 0.0.0.0 --api-key sesame"
on n1 systemctl start llama
put n1 /etc/drover/key sesame
put n1 /etc/drover/drover.conf 'router: {keys: always}' backends: \
    '  - {name: ollama, url: "http://127.0.0.1:11434"}' \
    '  - {name: llama, url: "http://127.0.0.1:8080", key_file: /etc/drover/key}'
install_drover n1
await 'both backends' has n1 models '.models | length == 2'

output_has 'only root' on n1 runuser -u drover -- droverctl intercept ollama ||
    fail "the core's user may intercept"
[[ $(property n1 droverd CapabilityBoundingSet) != *net_admin* ]] ||
    fail 'droverd can change the firewall'
is_refused 'several backends' || fail 'a backend was guessed'
is_refused 'this is node n1' n2/ollama || fail 'another node is accepted'
is_refused 'has an API key' llama --failover || fail 'failover skips a key'
is_refused 'router.keys' ollama --failover || fail 'failover skips router.keys'
set_firewall output 'meta skuid ollama oifname eth0 drop'
is_refused 'table own' ollama || fail "a rule for the server's user is ignored"
set_firewall output 'ip ttl set 65'
is_refused TTL ollama || fail "the router's requests would loop"
on n1 nft delete table inet own
on n1 test ! -e /etc/drover/intercept || fail 'a refusal has left its file'
intercept ollama
intercept llama

# The server decides on addresses, origins and host names.
expect '200 n1/ollama' local 11434/api/generate -d "$short"
expect 000 remote 11434/api/version
expect '403 n1/ollama' local 11434/api/generate -d "$short" \
    -H 'Origin: https://example.com'
expect '403 n1/ollama' local 11434/api/generate -d "$short" \
    -H 'Host: example.com'
await 'the status as the reason for the refusal' has n1 requests \
    '.requests | any(.why | test("responded with status 403"))'
output_has 'Allow-Origin: http://localhost:3' on n1 curl -si \
    127.0.0.1:11434/api/tags -H 'Origin: http://localhost:3' ||
    fail "the server's CORS headers are lost"

# Clients get no other server, no alias and none of the router's endpoints.
on n1 droverctl alias set nick tiny >"$work/alias.log"
for model in other nick; do
	expect '404 n1/ollama' local 11434/api/generate \
	    -d "${short/tiny/$model}" -H 'Drover-Backend: n1/llama'
done
for path in api/v1/version metrics ws; do
	expect '404 n1/ollama' local "11434/$path"
done
expect '404 n1/ollama' local 11434/api/v1/generate -d "$short"

# They need the server's key, although drover has it.
expect '401 n1/llama' remote 8080/v1/chat/completions -d "$chat"
expect '401 n1/llama' remote 8080/props
expect '200 n1/llama' remote 8080/v1/chat/completions -d "$chat" \
    -H 'Authorization: Bearer sesame'
await 'the tokens of llama-server' has n1 requests \
    '.requests | any(.model == "other" and .tokens == 2)'

# A key in place of a model's name is not recorded.
expect '404 n1/ollama' local 11434/v1/models/sk-misplaced
expect '404 n1/ollama' local 11434/api/generate -d "${short/tiny/sk-misplaced}"
await 'the hidden name' on n1 grep -F '"model":"[...]"' \
    /var/lib/drover/access.log
! on n1 grep -r -D skip sk-misplaced /var/lib/drover /run/drover ||
    fail 'a misplaced key is recorded'

# An open connection does not keep the server from binding its port again.
exec {held}<>/dev/tcp/10.77.0.1/8080
on n1 systemctl restart llama
await 'llama-server after a restart' gets '200 n1/llama' remote 8080/health
exec {held}>&-

# The firewall sees the original port, and the listener's own port is useless.
set_firewall input 'ip saddr 10.77.0.100 tcp dport 8080 drop'
expect 000 remote 8080/health
set_firewall input 'iifname eth0 tcp dport != 8080 drop'
expect '200 n1/llama' remote 8080/health
target=$(on n1 nft -j list table inet drover-intercept-llama |
    jq -r '[.. | .tproxy?.port? // empty][0]')
expect 000 local "$((target))/health"

# Later rules that stop the router's own connections do not cut clients off.
set_firewall input 'ip saddr 10.77.0.1 tcp dport 8080 drop'
patience=1 await_within 30 'direct access' gets 200 remote 8080/health
await 'the skipped address' doctor_says 'firewall blocks on'
set_firewall postrouting 'tcp dport 8080 ip ttl set 65'
await_within 30 'direct access' gets 200 local 8080/v1/health
[ "$(on n1 grep -c /v1/health /var/lib/drover/access.log)" -lt 500 ] ||
    fail 'a request has looped'
on n1 nft flush ruleset
await_within 30 'the table to be restored' is_routed

# A change to the server's own restrictions applies at once.
set_ollama Environment=OLLAMA_HOST=0.0.0.0
await_within 30 'the new address' gets '200 n1/ollama' remote 11434/api/version
output_has Drover-Backend on n1 curl -si n1:11434 ||
    fail "the host's own name is not intercepted"
set_ollama Environment=OLLAMA_HOST=127.0.0.1
expect 000 remote 11434/api/version
set_ollama IPAddressDeny=10.77.0.100
await_within 30 'the refusal' doctor_says IPAddressDeny
expect 200 local 11434/api/version

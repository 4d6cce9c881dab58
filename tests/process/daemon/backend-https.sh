#!/bin/bash
# Use real servers behind a proxy with TLS 1.2, a path prefix and basic
# authentication, and as a hosted OpenAI-compatible API.  The proxy is nginx if
# it is installed and DROVER_NO_NGINX is not set.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
real_install
cleanup_test() {
	real_end
}

secret=sesame$$
password="$secret@/?>~"
in_url="$secret@%2F?>~"
for name in server other; do
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
	    -subj "/CN=$name" -addext subjectAltName=DNS:localhost -days 1 \
	    -keyout "$work/$name.key" -out "$work/$name.crt" 2>/dev/null ||
	    fail "cannot create a certificate"
done
echo "$secret" >"$work/hosted.key"
real_start ollama 0 "OLLAMA_MODELS=$work/hosted-models"
hosted=$real_url
real_post /api/copy '{"source": "tiny", "destination": "far"}'
curl -sS --noproxy '*' -X DELETE "$hosted/api/delete" -d '{"model": "tiny"}'
real_start llama-server 0 --alias near
llama=$real_url
real_start ollama 0
port=$(free_port)
nginx=$(PATH=$PATH:/usr/sbin command -v nginx)
if [ -n "$nginx" ] && [ -z "${DROVER_NO_NGINX:-}" ]; then
	echo "drover:{PLAIN}$password" >"$work/users"
	cat >"$work/nginx.conf" <<-END
	daemon off; master_process off; pid $work/nginx.pid; events {}
	http {
	    log_format short '\$status \$request_method \$request_uri \$ssl_server_name';
	    access_log $work/proxy.log short;
	    client_body_temp_path $work; proxy_temp_path $work;
	    fastcgi_temp_path $work; uwsgi_temp_path $work; scgi_temp_path $work;
	    proxy_buffering off; proxy_http_version 1.1;
	    server {
	        listen 127.0.0.1:$port ssl; ssl_protocols TLSv1.2;
	        ssl_certificate $work/server.crt;
	        ssl_certificate_key $work/server.key;
	        location / { return 404; }
	        auth_basic models; auth_basic_user_file $work/users;
	        location /ollama/ { proxy_pass $real_url/; }
	        location /wrong/ { proxy_pass $real_url/; }
	        location /llama/ { proxy_pass $llama/; }
	        location /v1beta/openai/ {
	            auth_basic off;
	            if (\$http_authorization != "Bearer $secret") { return 401; }
	            proxy_pass $hosted/v1/;
	        }
	    }
	}
	END
	start nginx "$nginx" -e stderr -c "$work/nginx.conf"
else
	basic="Basic $(printf %s "drover:$password" | base64)"
	start proxy python3 "$mock_program" tls-proxy "$port" \
	    "$work/server.crt" "$work/server.key" \
	    /ollama/ "$real_url/" "$basic" /wrong/ "$real_url/" "$basic" \
	    /llama/ "$llama/" "$basic" /v1beta/openai/ "$hosted/v1/" "Bearer $secret"
fi

ca="ca: $work/server.crt"
at=localhost:$port
router_run 'backends:' \
    "  - {name: tiny, url: 'https://drover:$in_url@$at/ollama/v1/', $ca}" \
    "  - {name: llama, url: 'https://drover:$in_url@$at/llama/', $ca}" \
    "  - {name: api, url: 'https://$at/v1beta/openai', $ca," \
    "     key_file: $work/hosted.key}" \
    "  - {name: password, url: 'https://drover:${secret}x@$at/wrong', $ca}" \
    "  - {name: stranger, url: 'https://$at/a', ca: $work/other.crt}" \
    "  - {name: system, url: 'https://$at/b'}" \
    "  - {name: address, url: 'https://127.0.0.1:$port', $ca}" \
    "  - {name: plain, url: 'https://${real_url#http://}', $ca}"

backend_says() {
	"$bin/droverstat" -1 -d "$work/run" -t backend -j >"$work/backends.log" &&
	    tr -d '\n' <"$work/backends.log" |
	    grep -q "\"name\": *\"$1\"[^}]*$2"
}
expect() {
	await "backend $1 to say '$2'" backend_says "$1" "$2"
}
chats() {
	output_has '"completion_tokens":2' curl -sS --max-time 60 \
	    "$router/v1/chat/completions" -d "{\"model\": \"$1\",
	    \"max_tokens\": 2, \"messages\": [{\"role\": \"user\",
	    \"content\": \"on\"}]}"
}

await "a response through the proxy" model_answers
sed -i 's/^  discover: false$/&\n  canary_interval: 1h/' "$work/drover.conf"
kill -HUP "$droverd"
chats tiny || fail "no response in the OpenAI API"
await "a response from the hosted API" chats far:latest
# The proxy logs a request after its response.
for request in '/ollama/v1/chat/completions\(?drover\)\? localhost$' \
    /v1beta/openai/chat/completions; do
	await "the proxy to log $request" \
	    grep -q "^200 POST $request" "$work/proxy.log"
done
expect password 'refuses the user name or password in its url (401)'
expect stranger 'TLS handshake failed: self.signed certificate; check url and ca'
expect system 'TLS handshake failed: self.signed certificate'
expect address 'TLS handshake failed: IP address mismatch'
expect plain 'TLS handshake failed: '

# The effector and the canary use the same access.
for operation in model.unload model.load; do
	timeout 60 "$bin/drover-effector" --act "$work/state" \
	    "$work/drover.conf" $operation n1 1.1.1 5 n1/tiny tiny:latest 0 \
	    >>"$work/effect.log" 2>&1 || fail "$operation: $?"
done
# Canaries become frequent only now, because one could undo the unloading.
sed -i 's/canary_interval: 1h/canary_interval: 2s/' "$work/drover.conf"
kill -HUP "$droverd"
# Only a server that is in use gets routine canaries.
canary_succeeds() {
	chats near && backend_says llama '"canary": *"good"'
}
await "a canary through the proxy" canary_succeeds

# A replaced CA file takes effect at the next connection.
cp "$work/server.crt" "$work/other.crt"
kill -HUP "$droverd"
expect stranger 'is not a model server'

"$bin/droverctl" -d "$work/run" config >"$work/config.log" || fail "config: $?"
grep -q "url: https://$at/ollama/v1  # the credentials" "$work/config.log" ||
    fail "the URL is not in the configuration"
! grep -rlF -e "$secret" -e "$(printf %s "drover:$secret" | base64 | cut -c-16)" \
    "$work/run" "$work/state" "$work/config.log" "$work/backends.log" \
    "$work/droverd.log" "$work/effect.log" || fail "the password is disclosed"

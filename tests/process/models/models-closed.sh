#!/bin/bash
# The service monitors, verifies and copies the models of an Ollama whose home
# is closed to other users, and changes no permission.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/placement-library.sh"

[ "$(id -u)" -eq 0 ] || skip 'service mode needs root'
id -u nobody daemon >/dev/null 2>&1 ||
    skip 'the users nobody and daemon do not exist'
chmod 0755 "$work"
mkdir -m 0755 "$work/bin" "$work/n1"
install -m 0755 "$bin"/drover{d,-{core,router,effector,recorder,rrd,gpu}} \
    "$real/bin/ollama" "$work/bin"
ldd "$(realpath "$real/bin/ollama")" | grep -o '/[^ ]*' |
    grep -v '^/lib\|^/usr/lib' | xargs -r install -m 0755 -t "$work/bin"
home=$work/home store=$work/home/models
install -d -m 0700 -o 4001 "$home"
printf '%s\n' '#!/bin/sh' "exec setpriv --reuid 4001 --regid 4001 \
    --clear-groups '$work/bin/ollama' \"\$@\"" >"$work/as-user"
chmod +x "$work/as-user"
real_ollama=$work/as-user real_start ollama 0 "HOME=$home" \
    "OLLAMA_MODELS=$store" "LD_LIBRARY_PATH=$work/bin" \
    HTTPS_PROXY=http://127.0.0.1:9
real_post /api/copy '{"source": "tiny", "destination": "shared"}'
url=$real_url

# Only n1 is a service.
run_node() {
	local command=("$bin/droverd")
	[ "$1" != n1 ] || command=("$work/bin/droverd" --service --user nobody
	    --router-user daemon)
	start "$1" "${command[@]}" -r "$work/$1/run" -s "$work/$1/state" \
	    -f "$work/$1/drover.conf"
	echo "$last" >"$work/$1/pid"
}
list_permissions() {
	find "$home" -printf '%p %m %U %G\n' | sort
}
pull() {
	curl -sSN --max-time 200 "http://$(router_of "$1")/api/pull" \
	    -H "Drover-Backend: $1/ollama" -d "{\"model\": \"$2\"}" |
	    tee "$work/pull.log" | tail -n 1
}
# The prefix runs a command as the router's user.
as_router=(setpriv --reuid daemon --regid daemon --clear-groups)

# query_space PATH: print the size of the effector's reply to the router's user.
query_space() {
	"${as_router[@]}" /usr/bin/python3 -c 'import socket, struct, sys
client = socket.socket(socket.AF_UNIX)
client.connect(sys.argv[1])
path = sys.argv[2].encode()
try:
    client.send(struct.pack("64s1024sI256s", b"ollama", path, 0, b""))
    print(len(client.recv(4096)))
except ConnectionResetError:
    print(0)' "$work/n1/run/stores.sock" "$1"
}

list_permissions >"$work/before"
found_cluster scrub: '  interval: 2s' backends: '  - name: ollama' \
    "    url: $url"
node_with_ollama n2 two
await_placement 2
await 'the free space' has n1 nodes \
    '.nodes | any(.name == "n1" and .store_free > 0)'
await 'n2 to see the model' has n2 models \
    '.models | any(.name == "shared:latest")'
output_has '"success"' pull n2 shared || fail 'the model was not copied'
list_permissions | cmp - "$work/before" || fail 'a permission has changed'
! "${as_router[@]}" ls "$home" 2>/dev/null || fail 'the home is open'

[ "$(query_space "$store")" -gt 0 ] || fail 'the router was refused'
[ "$(query_space "$home")" -eq 0 ] || fail 'the router chose a directory'

# Under Landlock, an open store is read by an opener of the router's user.
if jq -e '.landlock > 0' "$work/n1/run/confinement.json" >/dev/null; then
	chmod 0755 "$home"
	real_url=$url real_post /api/copy \
	    '{"source": "tiny", "destination": "public"}'
	await 'n2 to see the other model' has n2 models \
	    '.models | any(.name == "public:latest")'
	output_has '"success"' pull n2 public || fail 'no copy of an open store'
	opener=$(pgrep -n -P "$(<"$work/n1/pid")" -x drover-opener) ||
	    fail 'the router has started no opener'
	[ "$(ps -o user= -p "$opener")" = daemon ] ||
	    fail "the opener does not run as the router's user"
	chmod 0700 "$home"
fi

# A copy into the closed store checks the free space first.
real_post /api/copy '{"source": "tiny", "destination": "huge"}'
manifest=$(find "$work" -path '*/library/huge/latest')
digest=$(printf license | sha256sum | cut -c 1-64)
printf license >"$work/n2-models/blobs/sha256-$digest"
jq -c --arg digest "sha256:$digest" '.layers += [{size: 900000000000000,
    digest: $digest, mediaType: "application/vnd.ollama.image.license"}]' \
    "$manifest" >"$work/manifest"
cp "$work/manifest" "$manifest"
await 'n1 to see the model' has n1 models \
    '.models | any(.name == "huge:latest")'
await 'the refusal' output_has 'no space left' pull n1 huge

printf damaged | dd of="$(find "$store/blobs" -size +100k)" bs=1 seek=300000 \
    conv=notrunc status=none
await 'the damage to be found' has n1 faults \
    '.faults | any(.class == "model.damaged" and .target == "n1/ollama")'
has n1 faults '.faults | all(.class != "model.unreadable")' ||
    fail 'the store was reported as unreadable'

# A store that its own server cannot read is a fault.
chown 0 "$home"
await 'the fault' has n1 faults '.faults | any(.class == "model.unreadable")'

#!/bin/bash
# In service mode the router has its own user.  Routing, logging, the API and
# TLS still work, and a compromised router has access to nothing else.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
allow_crash KILL core router

[ "$(id -u)" -eq 0 ] || skip 'service mode needs root'
user=nobody
other=daemon
id -u $user >/dev/null 2>&1 || skip "the user $user does not exist"
id -u $other >/dev/null 2>&1 || skip "the user $other does not exist"
real_install
real_start llama-server 0 --api-key sesame-for-all

unset XDG_RUNTIME_DIR DROVER_RUNTIME_DIRECTORY XDG_CONFIG_HOME \
    XDG_STATE_HOME NOTIFY_SOCKET JOURNAL_STREAM
chmod 0755 "$work"
mkdir -m 0755 "$work/libexec"
install -m 0755 "$bin"/drover-{core,router,effector,recorder,rrd,gpu} \
    "$work/libexec"
run=$work/run
state=$work/state

# Only the service user can read these keys and the configuration.
mkdir -m 0700 "$work/keys"
certificate() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 \
	    -nodes -days 30 -subj "/CN=$1" -addext "subjectAltName=DNS:$1" \
	    -keyout "$work/keys/key.new" -out "$work/keys/crt.new" \
	    2>/dev/null
	chmod 0600 "$work"/keys/*.new
	chown $user "$work/keys" "$work"/keys/*.new
	mv "$work/keys/key.new" "$work/keys/api.key"
	mv "$work/keys/crt.new" "$work/keys/api.crt"
}
certificate first.example
printf 'sesame-for-all\n' >"$work/keys/backend"
chmod 0600 "$work/keys/backend"
chown $user "$work/keys/backend"
port=$(free_port)
links=$(free_port)
peers=$(free_port)
configure() {
	printf '%s\n' 'node:' '  name: n1' '  address: 127.0.0.1' \
	    'cluster:' "  listen: \"127.0.0.1:$links\"" \
	    'backend:' '  discover: false' \
	    'router:' "  peers: \"127.0.0.1:$peers\"" \
	    "  listen: \"127.0.0.1:$port\"" \
	    "  certificate: $work/keys/api.crt" \
	    "  key: $work/keys/api.key" "$@" \
	    'healing:' '  notify: "true sesame"' \
	    'backends:' '  - name: tiny' "    url: $real_url" \
	    '    command: "false sesame"' \
	    "    key_file: $work/keys/backend" >"$work/drover.conf"
	chown $user "$work/drover.conf"
	chmod 0600 "$work/drover.conf"
}
configure

# An optional command prefix for droverd.
by=()
start_service() {
	start droverd "${by[@]}" "$bin/droverd" -v --service --user $user "$@" \
	    -f "$work/drover.conf" -r "$run" -s "$state" \
	    --libexec-directory "$work/libexec"
	droverd=$last
}
pid_of() {
	grep -o "$1: up, process [0-9]*" "$work/droverd.log" |
	    tail -n 1 | grep -o '[0-9]*$'
}
user_of() {
	ps -o user= -p "$(pid_of "$1")"
}
is_run_by() {
	[ "$(user_of "$1")" = "$2" ]
}
ask() {
	curl -sSk --noproxy '*' --max-time 30 "$@"
}
model_answers() {
	ask "https://127.0.0.1:$port/api/generate" -d '{"model": "tiny",
	    "prompt": "on we go", "options": {"num_predict": 4}}' |
	    grep -q '"done":true'
}
# shows PORT NAME: succeed if the certificate on that port has that name.
shows() {
	openssl s_client -alpn drover/1,http/1.1 -connect "127.0.0.1:$1" \
	    </dev/null 2>/dev/null | openssl x509 -noout -subject |
	    grep -q "$2"
}
entries() {
	grep -c '"model":"tiny"' "$state/access.log" || true
}
logs_more() {
	model_answers && [ "$(entries)" -gt "$1" ]
}
serves() {
	await "the router to respond $1" model_answers
	await "entries in the access log $1" logs_more "$(entries)"
	# This goes through inner.sock.  Without an account, only a reply code
	# is returned.
	await "the API behind the router $1" output_has '"reply"' \
	    ask "https://127.0.0.1:$port/api/v1/nodes"
	# The core can read the router's segment.
	await "requests in core.seg $1" output_has tiny \
	    "$bin/droverstat" -1 -d "$run" -t route
	await "latency metrics $1" output_has \
	    '^drover_latency_.*model="tiny"' \
	    ask "https://127.0.0.1:$port/metrics"
}

warns_of_shared_user() {
	"$bin/droverctl" -d "$run" doctor --file "$work/drover.conf" \
	    --state-directory "$state" >"$work/doctor.log" 2>&1 || true
	grep -q 'boundary .* is open: .* same user' "$work/doctor.log"
}

# Start as a released droverd did, with everything owned by the service user.
start_service --router-user $user
serves 'as the service'
await "a router of $user" is_run_by router $user
await 'doctor to warn of the shared user' warns_of_shared_user
kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"

start_service --router-user $other
serves 'as a user of its own'
await "a router of $other" is_run_by router $other
await "a core of $user" is_run_by core $user
await 'droverstat to find its segment' output_has tiny \
    "$bin/droverstat" -1 -d "$run" -S router -t route
grep -q '^Seccomp:[[:space:]]*2$' "/proc/$(pid_of router)/status" ||
    fail 'the router has no system call filter'
! warns_of_shared_user || fail 'doctor warns although the users differ'
shows "$port" first.example || fail 'wrong certificate'
no_match -q sesame "$run/lent/drover.conf" ||
    fail 'the router can read the commands'

# The router presents the cluster certificate to other routers.
former=$(pid_of router)
core=$(pid_of core)
"$bin/droverctl" -d "$run" cluster init farm >"$work/init.log" 2>&1 ||
    fail 'cluster init failed'
await 'the port for other routers' shows "$peers" n1
has_another_core() {
	[ "$(pid_of core)" != "$core" ]
}
await 'the core to restart in a cluster' has_another_core
has_own_key() {
	cmp -s "$run/lent/cluster/node.pem" "$state/cluster/router.pem" &&
	    no_match -rqF "$(sed -n 3p "$state/cluster/node.pem")" "$run/lent"
}
has_own_key || fail "the router was lent the core's key"
# Without a key of its own it gets the core's, which is then replaced.
rm "$state/cluster/router.pem"
await 'the core to replace its key' has_own_key

# The router was replaced to open that port, and the old one exits.
only_one() {
	[ "$(find "$run/router" -name '*.seg' | wc -l)" -eq 1 ]
}
await 'the old router to exit' gone "$former"
await 'its segment to be removed' only_one
await 'the segment of the new router' \
    "$bin/droverstat" -1 -d "$run" -S router \
    -t route

# List the files and sockets that the router's user can open.
find "$run" "$state" "$work/keys" -ignore_readdir_race ! -type d ! -type l \
    >"$work/all"
python3 - "$work/all" "$(id -u $other)" "$(id -g $other)" >"$work/open" <<-'END'
	import os, socket, sys
	paths = open(sys.argv[1]).read().splitlines()
	uid, gid = int(sys.argv[2]), int(sys.argv[3])
	os.setgroups([])
	os.setresgid(gid, gid, gid)
	os.setresuid(uid, uid, uid)
	def attempt(word, what, *arguments):
	    try:
	        what(*arguments)
	        print(word, arguments[0])
	    except OSError:
	        pass
	for path in paths:
	    if path.endswith(".sock"):
	        attempt("connects", socket.socket(socket.AF_UNIX).connect, path)
	        continue
	    attempt("reads", os.open, path, os.O_RDONLY)
	    attempt("writes", os.open, path, os.O_WRONLY)
	END
sed "s|$work/||; s|backend-[0-9a-f]*|backend-HASH|
    s|[0-9]*-running|TIME-running|" "$work/open" |
    sort -u >"$work/reached"
printf '%s\n' 'connects run/inner.sock' 'connects run/stores.sock' \
    'reads run/core.seg' \
    'reads run/lent/backend-HASH.key' 'reads run/lent/cluster/ca.crt' \
    'reads run/lent/cluster/node.pem' 'reads run/lent/drover.conf' \
    'reads run/lent/router.crt' 'reads run/lent/router.key' \
    'reads run/router/router.seg' 'writes run/router/router.seg' \
    {reads,writes}' run/router/router.step-key' \
    {reads,writes}' state/usage-spool/TIME-running.json' \
    'writes state/access.log' |
    sort >"$work/expected"
diff "$work/expected" "$work/reached" >"$work/reach.log" ||
    fail 'the router can access the wrong set of files'

# Downloads need a directory on the state's file system.
setpriv --reuid $other --regid "$(id -g $other)" --clear-groups \
    touch "$run/lent/downloads/made" && rm "$state/downloads/made" ||
    fail 'the router has no download directory'

# The core survives if the router's segment is truncated while it is mapped.
core=$(pid_of core)
router=$(pid_of router)
await 'the core to map the segment' grep -q 'router.seg$' "/proc/$core/maps"
kill -STOP "$router"
truncate -s 4096 "$run/router/router.seg"
is_sampled_after() {
	[ "$("$bin/droverstat" -1 -d "$run" -j -t node |
	    jq '[.. | .sampled? // empty] | max')" -gt "$1" ]
}
await 'the core to sample again' is_sampled_after \
    "$(($(date +%s) + 3))000000000"
no_match -q 'core: killed' "$work/droverd.log" ||
    fail 'the router crashed the core'
kill -KILL "$router"

# The router gets a new certificate and a new configuration.
certificate second.example
await 'the new certificate' shows "$port" second.example
configure '  queue_time: 7s'
kill -HUP "$droverd"
await 'the configuration to be reloaded' grep -q 'configuration reloaded' \
    "$work/droverd.log"
grep -q 'queue_time: 7s' "$run/lent/drover.conf" ||
    fail 'the router did not get the new configuration'
serves 'after a reload'

# Replace the router, and then the core.
former=$(pid_of router)
kill -USR2 "$droverd"
await 'the old router to exit' gone "$former"
is_run_by router $other || fail "the new router runs as $(user_of router)"
serves 'after it was replaced'
kill -KILL "$(pid_of core)"
serves 'with another core'

# The parent rotates the access log, since the router cannot.
truncate -s 64M "$state/access.log"
await 'the former access log' test -e "$state/access.log.1"
serves 'after the access log was turned over'
[ "$(stat -c %U "$state/access.log")" = $user ] ||
    fail 'the access log has the wrong owner'
# The access log is deleted, and the router notices before it is recreated.
logs_nowhere() {
	! find "/proc/$1/fd" -lname '*/access.log*' | grep -q .
}
kill -STOP "$droverd"
rm "$state/access.log"
await 'the removed access log closed' logs_nowhere "$(pid_of router)"
kill -CONT "$droverd"
await 'another access log' test -e "$state/access.log"
serves 'after the access log was removed'
kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"

# The router's copy of the configuration cannot be written for a while.
rm "$run/lent/drover.conf"
mkdir "$run/lent/drover.conf.new"
start_service --router-user $other
await 'a router without a configuration' grep -q \
    'router: .*configuration' "$work/droverd.log"
rmdir "$run/lent/drover.conf.new"
serves 'once its configuration could be written'
kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"

# The certificate's file server hangs, so the last copy is used.
install -m 0755 "$DROVER_BUILD/tests/programs/libhung-file.so" "$work"
by=(env LD_PRELOAD="$work/libhung-file.so" HUNG_FILE="$work/keys/api.crt")
start_service --router-user $other
serves 'while its certificate cannot be read'
by=()

# A stopped child is also killed when its parent dies.
await 'an effector' pid_of effector
effector=$(pid_of effector)
kill -STOP "$effector"
kill -KILL "$droverd"
await 'the effector to exit' ended "$effector"

# The service can go back to running without a separate router user.
start_service --router-user $user
serves 'as the service again'
kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"

# ramfs has no access control lists, so the router runs as the service.
unshare --mount true 2>/dev/null || exit 0
# shellcheck disable=SC2016 # for the inner shell
by=(unshare --mount sh -c 'mount -t ramfs -o mode=750 none "$1" &&
    chown "$2:" "$1" && shift 2 && exec "$@"' sh "$state" "$user")
start_service --router-user $other
await 'the router to respond on ramfs' model_answers
await "a router of $user on ramfs" is_run_by router $user
grep -q "router runs as user $user: cannot grant .*not supported" \
    "$work/droverd.log" || fail 'the fallback is not logged'
await 'doctor to warn of the fallback' warns_of_shared_user

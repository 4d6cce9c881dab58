#!/bin/bash
# An hour in a home.  The real Open WebUI and an editor use a real Ollama
# directly, while drover, with its default settings, is upgraded once.  There
# must be no fault, false failure, difference or alert, and each figure must be
# within 1% of the clients' ledgers or shown as unknown.  Three failures then
# follow, and each must cause exactly one alert.  Every result is printed before
# any is judged.
#
# Ollama runs under systemd without capture or, with the argument "docker", in
# Docker with capture.  DROVER_SOAK_SEED selects the schedule, and DROVER_SOAK_S
# is the length of the healthy part.
. "$(dirname "$0")/../lib/library.sh"
setup=${2:-systemd}
# machine-library.sh restarts the test without access to the network.
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	webui=$("$DROVER_SOURCE/tests/real/install" open-webui) || skip "$webui"
	export webui
fi
if [ "$setup" = docker ]; then
	. "$tests/lib/docker-library.sh"
else
	. "$tests/lib/machine-library.sh"
fi
. "$tests/lib/intercept-library.sh"
. "$tests/lib/known-limit.sh"

# Only capture shows the tokens and cancellations of an older Ollama.
version=$("$real/bin/ollama" --version | awk 'END { print $NF }')
[ "$setup" = docker ] || printf '%s\n' 0.33 "$version" | sort -CV ||
    not_applicable "Ollama $version is older than 0.33; set DROVER_TEST_SERVERS"

seed=${DROVER_SOAK_SEED:-${DROVER_TEST_SEED:-1}}
length=${DROVER_SOAK_S:-3600}
# A failure may take this long to be reported, and lasts this long afterwards,
# so that a second alert has time to arrive.
alert_s=180 outage_s=60
ledgers=$work/n1/root/srv
store=/usr/share/ollama/.ollama
# Four models share three places.  The spare slots outlast those that cut
# streams leak (ollama#17131).  pace.c gives the tiny models a real one's speed.
settings=(OLLAMA_HOST=0.0.0.0 OLLAMA_MAX_LOADED_MODELS=3 OLLAMA_NUM_PARALLEL=6
    OLLAMA_CONTEXT_LENGTH=8192 LD_PRELOAD=/srv/share/real-pace.so
    PACE=/srv/share/pace PACE_REACHED=/tmp/pace-reached)
step_ms=12

miss() {
	echo "MISS    $*" | tee -a "$work/results"
}

# within SECONDS COMMAND...: like await_within, but the test continues.
within() {
	(await_within "$1" "$2" "${@:2}") 2>/dev/null
}

set_pace() {
	truncate -s "$1" "$work/share/pace"
}

is_up() {
	on n1 curl -sf -m 5 127.0.0.1:11434/api/version
}

# The container uses the machine's programs, so its image is tiny.
start_in_docker() {
	install_docker
	on n1 sh -c 'mkdir -p /image/usr /image/tmp &&
	    cp -a /bin /lib* /image &&
	    tar -c -C /image . | docker import - empty' >"$work/image.log"
	on n1 docker run -d --name ollama --restart unless-stopped \
	    -p 11434:11434 -v /usr:/usr:ro -v /srv:/srv:ro \
	    -v $store:/data/.ollama -e HOME=/data \
	    "${settings[@]/#/--env=}" -e OLLAMA_NO_CLOUD=1 empty \
	    /srv/real/ollama/bin/ollama serve >"$work/run.log" 2>&1
	await_within 120 Ollama is_up
}

start_in_systemd() {
	install_ollama n1
	set_ollama "${settings[@]/#/Environment=}"
}

restart_ollama() {
	if [ "$setup" = docker ]; then
		on n1 docker restart ollama >"$work/run.log"
	else
		on n1 systemctl restart ollama
	fi
	await_within 120 Ollama is_up
}

# create_model NAME FILE: models with the same weights would share a runner, so
# each differs by a byte.  They never stop by themselves, and Ollama ends a
# response that repeats a token.
create_model() {
	LC_ALL=C sed "s/<unk>/<un${1:0:1}>/" "$real/$2" >"$work/share/$1.gguf"
	put n1 /srv/Modelfile "FROM /srv/share/$1.gguf" \
	    'PARAMETER '{'num_thread 1','num_predict 60','temperature 2'} \
	    'PARAMETER frequency_penalty 0.5'
	on n1 /srv/real/ollama/bin/ollama create "$1" -f /srv/Modelfile \
	    >"$work/create.log" 2>&1
}

# The relay records Open WebUI's requests, which come from 10.77.0.100.
start_webui() {
	ip link set lo up
	output_lacks -E 'default|via' ip route || fail 'the test has a route'
	start relay python3 -B "$work/share/home_clients.py" relay \
	    "$ledgers/10.77.0.100.ledger" 10.77.0.1
	await 'the relay' grep -qx listening "$work/relay.log"
	mkdir "$work/webui"
	start webui env -C "$work/webui" HOME="$work/webui" \
	    DATA_DIR="$work/webui" STATIC_DIR="$work/webui/static" \
	    WEBUI_AUTH=false GLOBAL_LOG_LEVEL=ERROR \
	    OLLAMA_BASE_URL=http://127.0.0.1:11434 RAG_EMBEDDING_MODEL=vectors \
	    TASK_MODEL_PARAMS='{"max_tokens": 40}' \
	    "$webui/bin/open-webui" serve --host 127.0.0.1
}

# start_clients SEED SECONDS: the editor runs on the server's machine.  Docker
# gives it the address of its bridge.
start_clients() {
	local address=127.0.0.1
	[ "$setup" != docker ] || address=172.17.0.1
	start person python3 -B "$work/share/home_clients.py" person "$@"
	person=$last
	start editor on n1 python3 -B /srv/share/home_clients.py editor "$@" \
	    /srv/$address.ledger
	editor=$last
}

# The notice that a fault is over is not an alert.
list_alerts() {
	cut -d ' ' -f 2- "$work/notices" |
	    jq -c 'select(.what != "test" and .what != "over") |
	    {what, severity, class, title}'
}

has_alerts() {
	[ "$(list_alerts | wc -l)" -gt "$alerts" ]
}

# expect_alerts NUMBER WHEN: judge the alerts since the last call.
expect_alerts() {
	local count
	list_alerts | tail -n +$((alerts + 1)) | tee "$work/new-alerts"
	count=$(wc -l <"$work/new-alerts")
	alerts=$((alerts + count))
	echo "alerts $2: $count"
	[ "$count" -eq "$1" ] || miss "alerts $2: $count instead of $1"
}

is_counted() {
	on n1 droverctl -j usage | jq -e ".total.requests >= $1"
}

report_healthy() {
	local figures=$work/figures name faults
	mkdir "$figures"
	cp "$ledgers"/*.ledger "$figures"
	within 30 is_counted "$(cat "$figures"/*.ledger | wc -l)" ||
	    echo 'drover has counted fewer requests than the ledgers'
	on n1 droverctl usage --by model | tee "$figures/usage.txt"
	for name in none key model; do
		on n1 droverctl -j usage --by $name >"$figures/usage-$name.json"
	done
	on n1 droverctl -j requests --since 1d --limit 0 \
	    >"$figures/requests.json"
	for name in requests errors abandoned tokens; do
		on n1 drovergraph -j -s "@$((began / 60 * 60 - 60))" --step 1 \
		    "model/*:$name" >"$figures/graph-$name.json"
	done
	python3 -B "$tests/../load/home_figures.py" "$figures" \
	    >"$work/figures.out" 2>&1 || miss 'cannot compare the figures'
	tee -a "$work/results" <"$work/figures.out"
	on n1 droverctl faults --closed
	faults=$(on n1 droverctl -j faults --closed | jq -e '.faults | length')
	[ "$faults" -eq 0 ] || miss "faults while healthy: $faults"
	expect_alerts 0 'while healthy'
	on n1 droverstat -1 -j -t difference |
	    jq -r '.tables.difference[] | "\(.fact): \(.text)"' |
	    tee "$work/differences"
	echo "differences while healthy: $(wc -l <"$work/differences")"
	# The host's other work can really use up its CPU, memory and disk.
	no_match -vE '^(cpu|memory|disk): ' "$work/differences" ||
	    miss 'a steady home has a difference'
	no_match -vx listening "$work"/{relay,person,editor}.log ||
	    miss 'a client has reported an error'
}

# Each failure has a function that causes it and one that repairs it.  First,
# the computation hangs while the server still responds, as on a hung GPU.
cause_hang() {
	set_pace 9000000
}
repair_hang() {
	set_pace $step_ms
	restart_ollama
}

# The file of the main chat model is damaged, which shows at its next load.
cause_damage() {
	blob=$(on n1 /srv/real/ollama/bin/ollama show --modelfile tiny |
	    sed -n "s|^FROM .*/blobs/|$store/models/blobs/|p")
	on n1 cp "$blob" /srv/intact.gguf
	on n1 truncate -s 400000 "$blob"
	on n1 /srv/real/ollama/bin/ollama stop tiny >"$work/stop.out" 2>&1
}
repair_damage() {
	on n1 cp /srv/intact.gguf "$blob"
}

# The server crashes, and cannot start again without the disk of its models.
cause_crash() {
	local server
	server=$(on n1 pgrep -o -x ollama)
	on n1 sh -ec "cd $store; kill -STOP $server
	    mv models away; ln -s /absent/models models; kill -KILL $server"
}
repair_crash() {
	on n1 sh -ec "cd $store; rm models; mv away models"
	restart_ollama
}

# has_entry TIME FILTER: a request that ended after that time matches.
has_entry() {
	cat "$ledgers"/*.ledger | jq -se "any(.[];
	    .time + (.end_us - .start_us) / 1e6 > $1 and ($2))"
}

has_no_fault() {
	has n1 faults '.faults | all((.end_ms // 0) > 0)'
}

run_failure() {
	local since=$((EPOCHSECONDS + 1))
	echo "== $1"
	"cause_$1"
	await_within 300 "a client to suffer from the $1" has_entry $since \
	    '.model == "tiny" and .outcome != "answered" and
	    (.outcome != "left" or .end_us - .start_us > 30e6)'
	echo "a request had failed after $((EPOCHSECONDS - since)) s"
	if within $alert_s has_alerts; then
		echo "an alert had arrived after $((EPOCHSECONDS - since)) s"
		sleep $outage_s
	else
		miss "no alert within $alert_s s for the $1"
	fi
	"repair_$1"
	since=$((EPOCHSECONDS + 1))
	await_within 300 "a response after the $1" has_entry $since \
	    '.outcome == "answered" and .model == "tiny"'
	if ! within 120 has_no_fault; then
		on n1 droverctl faults
		miss "a fault remains after the $1"
	fi
	expect_alerts 1 "for the $1"
}

cp "$tests"/../load/{chat,ledger,home_clients}.py \
    "$DROVER_BUILD/tests/real-pace.so" "$work/share"
set_pace $step_ms
add_machine n1
start_webui
"start_in_$setup"
for model in tiny second coder; do
	create_model $model tiny.gguf
done
create_model vectors vectors.gguf
await_within 300 'Open WebUI' curl -sf 127.0.0.1:8080/health

start receiver python3 "$mock_program" webhook "$work/port" "$work/notices" \
    10.77.0.100
await 'the receiver' test -s "$work/port"
options=(--webhook "http://10.77.0.100:$(<"$work/port")/")
[ "$setup" != docker ] || options+=(--capture)
install_drover n1 drover "${options[@]}"
await_within 120 'the backend' backend_is n1 ollama '.state == "up"'
[ "$setup" != docker ] ||
    await 'capture' doctor_says 'capture is on, with 1 confined reader'
await 'a test alert' on n1 droverctl notify test
alerts=0
echo "$setup, seed $seed, $length s, Ollama $version"

RANDOM=$seed
upgrade_s=$((length * (30 + RANDOM % 41) / 100))
failures=(hang damage crash)
first=$((RANDOM % 3)) stride=$((1 + RANDOM % 2))

began=$EPOCHSECONDS
start_clients "$seed" "$length"
sleep $upgrade_s
# The upgrade installs the same build, so that every figure is this version's.
await_within 300 'a running request' has n1 requests \
    '.requests | any(.state == "running")'
core=$(on n1 pgrep -x drover-core)
echo "upgrading after $((EPOCHSECONDS - began)) s"
install_drover n1
await 'the old core to exit' on n1 test ! -e "/proc/$core"
wait "$person"
wait "$editor"
report_healthy

start_clients "$seed failures" 86400
for i in 0 1 2; do
	run_failure "${failures[(first + i * stride) % 3]}"
done
on n1 droverctl faults --closed
# home_figures.py explains this limit.
timing_limit 'the figures of cancelled requests are within 1%' \
    no_match ^LIMIT "$work/results"
if grep ^MISS "$work/results" >"$work/misses"; then
	fail "$(<"$work/misses")"
fi

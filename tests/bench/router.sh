#!/bin/bash
# Compare the router with nginx and HAProxy in front of the same mock backend.
# The proxies take turns, so that other load affects them alike, and the median
# of the rounds is reported.  CPU time covers the proxy's own processes, and
# each proxy writes an access log.  For drover, that is the router; the other
# processes, which monitor the backends regardless of load, are reported
# separately.  relay.c gives the lower bound.
#
# Usage: router.sh [-k KINDS] [-m MEASUREMENTS] [-p PEERS] [-r ROUNDS]
#     [--smoke | DIRECTORY]
#
# The programs are taken from PATH.  DIRECTORY contains another build of drover
# to compare with.  Lists are separated by commas, and their defaults below
# contain all choices.
set -eu
kinds=plain,secure
measurements=streams,latency,requests,handshakes,slow_reader
peers=nginx,haproxy,relay
rounds=5 seconds=2 streams=500 rate=250 other=

# choose CHOICES LIST: print LIST, or fail if it has an item not in CHOICES.
choose() {
	local item
	for item in ${2//,/ }; do
		[[ ,$1, != *,"$item",* ]] || continue
		echo "invalid choice \"$item\": expected one of $1" >&2
		return 2
	done
	echo "$2"
}

while [ "${1:-}" != --smoke ] && getopts k:m:p:r: option; do
	case $option in
	k)	kinds=$(choose "$kinds" "$OPTARG") ;;
	m)	measurements=$(choose "$measurements" "$OPTARG") ;;
	p)	peers=$(choose "$peers" "$OPTARG") ;;
	r)	rounds=$OPTARG ;;
	*)	exit 2 ;;
	esac
	shift $((OPTIND - 1))
	OPTIND=1
done
proxies="${peers//,/ } drover"
if [ "${1:-}" = --smoke ]; then
	rounds=1 seconds=0.2 streams=20 rate=100
elif [ $# -gt 0 ]; then
	proxies="$proxies other"
	other=$(cd "$1" && pwd)
fi
backends=$((streams / 4 + 16))
for program in jq nginx haproxy openssl curl; do
	PATH=$PATH:/usr/sbin command -v "$program" >/dev/null ||
	    { echo "SKIP: no $program"; exit 77; }
done
PATH=$PATH:/usr/sbin
tools=${DROVER_BUILD:-build/test}/tests
directory=$(mktemp -d "${XDG_RUNTIME_DIR:-/dev/shm}/router.XXXXXX")
port=$((10000 + ($$ * 16) % 20000))
backend=$((port + 10))
declare -A plain=([direct]=$backend [nginx]=$((port + 1))
    [haproxy]=$((port + 3)) [drover]=$((port + 5)) [other]=$((port + 7))
    [relay]=$((port + 9)))
declare -A secure=([nginx]=$((port + 2)) [haproxy]=$((port + 4))
    [drover]=$((port + 6)) [other]=$((port + 8)) [relay]=$port)
declare -A pids
started=
trap 'kill $started 2>/dev/null; wait 2>/dev/null; rm -rf "$directory"' EXIT
ulimit -n "$(ulimit -H -n)"

# run NAME COMMAND...
run() {
	local name=$1
	shift
	"$@" >"$directory/$name.log" 2>&1 &
	started="$started $!"
	pids[$name]=$!
}

answers() {
	"$tools/open-load" -c 1 -n 1 -T 1 "$@" | jq -e '.answered == 1'
}

await() {
	local tries=300
	until "$@" >/dev/null 2>&1; do
		tries=$((tries - 1))
		if [ "$tries" -le 0 ]; then
			echo "never came: $*" >&2
			tail -n 5 "$directory"/*.log >&2
			exit 1
		fi
		sleep 0.1
	done
}

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes \
    -days 2 -subj /CN=localhost -keyout "$directory/key.pem" \
    -out "$directory/certificate.pem" 2>/dev/null
cat "$directory/certificate.pem" "$directory/key.pem" >"$directory/both.pem"
# Ignore this machine's TLS policy, so that all programs use OpenSSL's defaults.
export OPENSSL_CONF=/dev/null

# each_backend LINE: print LINE for each backend, with "&" replaced by its port.
each_backend() {
	seq "$backend" $((backend + backends - 1)) | sed "s|.*|$1|"
}

# start_nginx NAME PORT [LINE]: start nginx.  LINE is appended to its listen
# directive.
start_nginx() {
	mkdir "$directory/$1"
	cat >"$directory/$1.conf" <<END
worker_processes 2;
pid $directory/$1/pid;
error_log stderr error;
events { worker_connections 8192; }
http {
	access_log $directory/$1/access;
	client_body_temp_path $directory/$1/body;
	proxy_temp_path $directory/$1/proxy;
	keepalive_requests 100000000;
	upstream backend {
$(each_backend '		server 127.0.0.1:&;')
		keepalive 1024;
		keepalive_requests 100000000;
	}
	server {
		listen 127.0.0.1:$2 backlog=4096 ${3:-};
		location / {
			proxy_pass http://backend;
			proxy_http_version 1.1;
			proxy_set_header Connection "";
			proxy_buffering off;
			proxy_read_timeout 600s;
		}
	}
}
END
	run "$1" nginx -e stderr -p "$directory" -c "$directory/$1.conf" \
	    -g 'daemon off;'
}

# start_haproxy NAME PORT [OPTIONS]: start HAProxy.  OPTIONS are appended to its
# bind line.
start_haproxy() {
	cat >"$directory/$1.conf" <<END
global
	nbthread 2
	log stdout format raw daemon
	maxconn 8192
defaults
	mode http
	log global
	option httplog
	option http-no-delay
	timeout connect 5s
	timeout client 600s
	timeout server 600s
frontend clients
	bind 127.0.0.1:$2 ${3:-}
	default_backend mock
backend mock
	http-reuse always
$(each_backend '	server mock& 127.0.0.1:&')
END
	run "$1" haproxy -db -f "$directory/$1.conf"
}

# start_drover NAME PORT [LINE...]: start a droverd whose router listens on
# PORT.
start_drover() {
	local name=$1 port=$2
	shift 2
	mkdir -p "$directory/$name"
	{
		printf 'cluster:\n  listen: ""\n'
		printf 'backend:\n  discover: false\n'
		printf '  probe_interval: 10s\nbackends:\n'
		for i in $(seq "$backends"); do
			printf '  - name: b%s\n    kind: ollama\n' "$i"
			printf '    slots: 64\n'
			printf '    url: http://127.0.0.1:%s\n' \
			    $((backend + i - 1))
		done
		# Use round-robin like the other proxies, and keep slow
		# responses from lowering the concurrency limit.
		printf 'routes:\n  - policy: round-robin\n'
		printf '    tpot: 10s\n    ttft: 1m\n'
		printf 'router:\n  peers: ""\n  listen: 127.0.0.1:%s\n' \
		    "$port"
		[ $# -eq 0 ] || printf '%s\n' "$@"
	} >"$directory/$name.conf"
	run "$name" droverd -r "$directory/$name/run" \
	    -s "$directory/$name/state" -f "$directory/$name.conf"
}

run backend "$tools/mock-backend" -p "$backends" "$backend"
await answers "$backend"
start_nginx nginx.plain "${plain[nginx]}"
start_nginx nginx.secure "${secure[nginx]}" "ssl;
		ssl_certificate $directory/certificate.pem;
		ssl_certificate_key $directory/key.pem;
		ssl_protocols TLSv1.3;
		ssl_session_tickets off"
start_haproxy haproxy.plain "${plain[haproxy]}"
start_haproxy haproxy.secure "${secure[haproxy]}" \
    "ssl crt $directory/both.pem ssl-min-ver TLSv1.3 no-tls-tickets"
run relay.plain "$tools/relay" "${plain[relay]}" "$backend" "$backends"
run relay.secure "$tools/relay" -c "$directory/both.pem" "${secure[relay]}" \
    "$backend" "$backends"
for build in drover ${other:+other}; do
	[ "$build" = drover ] || PATH=$other:$PATH
	start_drover "$build.plain" "${plain[$build]}"
	start_drover "$build.secure" "${secure[$build]}" \
	    "  certificate: $directory/certificate.pem" \
	    "  key: $directory/key.pem"
done
for proxy in $proxies; do
	await answers "${plain[$proxy]}"
	await answers -s "${secure[$proxy]}"
done
for kind in plain secure; do
	pids[rest.$kind]=${pids[drover.$kind]}
	for build in drover ${other:+other}; do
		pids[$build.$kind]=$(pgrep -P "${pids[$build.$kind]}" \
		    -x drover-router)
	done
done

# Print a proxy's process ids.  "rest" means droverd without its router.
processes() {
	local pid=${pids[$1.$2]}
	echo "$pid" $(cat "/proc/$pid/task/$pid/children") |
	    sed "s/ ${pids[drover.$2]}\>//"
}

cpu_us() {
	local pid
	for pid in $(processes "$1" "$2"); do
		cat "/proc/$pid"/task/*/schedstat
	done | awk '{ sum += $1 } END { printf "%.0f\n", sum / 1000 }'
}

memory_kb() {
	local pid
	for pid in $(processes "$1" "$2"); do
		cat "/proc/$pid/smaps_rollup"
	done | awk '/^Pss:/ { sum += $2 } END { print sum }'
}

# keep MEASURE PROXY VALUE
keep() {
	echo "$1 $2 $3" >>"$directory/values"
}

# load PROXY plain|secure OPTION...: set $figures to the statistics and $cpu to
# the proxy's CPU time.
load() {
	local proxy=$1 kind=$2 before=0
	shift 2
	local -n ports=$kind
	[ "$kind" = plain ] || set -- -s "$@"
	[ "$proxy" = direct ] || before=$(cpu_us "$proxy" "$kind")
	figures=$("$tools/open-load" "$@" "${ports[$proxy]}")
	cpu=0
	[ "$proxy" = direct ] ||
	    cpu=$(($(cpu_us "$proxy" "$kind") - before))
	jq -e '.answered == .asked' <<<"$figures" >/dev/null ||
	    { echo "$proxy: $figures" >&2; exit 1; }
}

figure() {
	jq "$1" --argjson cpu "$cpu" <<<"$figures"
}

figure_of_backend() {
	curl -sS "127.0.0.1:$backend/mock" | jq "$1"
}

# Wait for all streams and print how many are running.  On a slow machine, the
# router's limit may hold some back.
await_streams() {
	local tries=100 running=0
	while [ "$running" -lt "$streams" ] && [ "$tries" -gt 0 ]; do
		running=$(figure_of_backend .running)
		tries=$((tries - 1))
		sleep 0.1
	done
	echo "$running"
}

none_runs() {
	[ "$(figure_of_backend .running)" -eq 0 ]
}

# With many concurrent streams, measure the CPU time per token and, in the first
# round, the memory per stream.
streams() {
	local proxy=$1 kind=$2 before made idle_kb running
	local -n ports=$kind
	local secure_option=
	[ "$kind" = plain ] || secure_option=-s
	idle_kb=$(memory_kb "$proxy" "$kind")
	"$tools/open-load" $secure_option -r "$rate" -n "$streams" -t 60 \
	    -T 60 -k 100000 -g 150 "${ports[$proxy]}" >/dev/null &
	running=$(await_streams)
	before=$(cpu_us "$proxy" "$kind")
	made=$(figure_of_backend .tokens)
	sleep "$seconds"	# the measurement period
	made=$(($(figure_of_backend .tokens) - made))
	keep "$kind.cpu_per_token" "$proxy" "$(awk -v made="$made" \
	    -v us=$(($(cpu_us "$proxy" "$kind") - before)) \
	    'BEGIN { print us / made }')"
	[ -n "${had_streams[$proxy.$kind]:-}" ] ||
		keep "$kind.memory_per_stream" "$proxy" "$((($(memory_kb \
		    "$proxy" "$kind") - idle_kb) * 1024 / running))"
	had_streams[$proxy.$kind]=1
	kill $!
	wait $! 2>/dev/null || true
	await none_runs
}

# Measure the memory for slow readers of multi-megabyte responses.
slow_reader() {
	local proxy=$1 kind=$2 before secure_option=
	local -n ports=$kind
	[ "$kind" = plain ] || secure_option=-s
	before=$(memory_kb "$proxy" "$kind")
	"$tools/open-load" $secure_option -c 4 -n 4 -k 200000 -b 100000 -t 1 \
	    "${ports[$proxy]}" >/dev/null &
	sleep "$seconds"	# let the buffers fill
	keep "$kind.memory_of_slow_reader" "$proxy" \
	    "$((($(memory_kb "$proxy" "$kind") - before) * 1024 / 4))"
	kill $!
	wait $! 2>/dev/null || true
}

# latency PROXY KIND DIRECT_P50: measure the latency of a single client.
latency() {
	load "$1" "$2" -w -c 1 -t "$seconds"
	keep "$2.added_p50_c1" "$1" "$(figure ".p50 - $3")"
	keep "$2.p99_c1" "$1" "$(figure .p99)"
}

# Measure the request rate and the CPU time per request with 64 clients.
requests() {
	local proxy=$1 kind=$2 rest
	rest=$(cpu_us rest "$kind")
	load "$proxy" "$kind" -w -c 64 -t "$seconds"
	[ "$proxy" != drover ] || keep "$kind.cpu_of_the_rest" drover \
	    "$(figure "($(cpu_us rest "$kind") - $rest) / .seconds")"
	keep "$kind.cpu_per_request" "$proxy" "$(figure '$cpu / .answered')"
	keep "$kind.requests" "$proxy" "$(figure .rate)"
	keep "$kind.p50_c64" "$proxy" "$(figure .p50)"
	keep "$kind.p99_c64" "$proxy" "$(figure .p99)"
}

handshakes() {
	[ "$2" = secure ] || return 0
	load "$1" "$2" -w -1 -c 16 -t "$seconds"
	keep handshakes "$1" "$(figure .rate)"
	keep cpu_per_handshake "$1" "$(figure '$cpu / .answered')"
}

is_selected() {
	[[ ,$measurements, = *,$1,* ]]
}

round() {
	local proxy kind=$1 direct=0 measurement
	if is_selected latency; then
		load direct plain -w -c 1 -t "$seconds"
		direct=$(figure .p50)
	fi
	for proxy in $proxies; do
		for measurement in streams latency requests handshakes; do
			is_selected "$measurement" || continue
			"$measurement" "$proxy" "$kind" "$direct"
		done
	done
}

# Print the median of each measurement, and drover's ratio to each other proxy.
print() {
	sort -k 1,2 -k 3,3g "$directory/values" | awk '
	function end() {
		if (count > 0)
			value[measure, proxy] = values[int((count + 1) / 2)]
		count = 0
	}
	$1 != measure || $2 != proxy {
		end()
		measure = $1
		proxy = $2
		if (!(measure in seen))
			order[++measures] = measure
		seen[measure]
	}
	{ values[++count] = $3 }
	END {
		end()
		count = split("nginx haproxy relay other", others, " ")
		for (i = 1; i <= measures; i++)
			for (j = 1; j <= count; j++)
				if ((order[i], others[j]) in value)
					line(order[i], others[j])
				else if (j == 1)
					line(order[i], "")
	}
	function line(name, other,   ours, theirs) {
		ours = value[name, "drover"]
		theirs = other == "" ? 0 : value[name, other]
		printf "{\"name\":\"router.%s\",\"value\":%.1f,\"unit\":" \
		    "\"%s\",\"peer\":\"%s\",\"ratio\":%s}\n", name,
		    ours, unit(name),
		    (other == "" ? "" : sprintf("%s %.1f", other, theirs)),
		    (theirs > 0 ? sprintf("%.3f", ours / theirs) : "null")
	}
	function unit(name) {
		if (name ~ /memory/)
			return "bytes"
		if (name ~ /rest$/)
			return "us a second"
		return name ~ /requests$|handshakes$/ ? "1/s" : "us"
	}'
}

declare -A had_streams
for _ in $(seq "$rounds"); do
	for kind in ${kinds//,/ }; do
		round "$kind"
	done
done
# Run this last, because the proxies keep the memory.
if is_selected slow_reader; then
	for kind in ${kinds//,/ }; do
		for proxy in ${proxies/relay}; do
			slow_reader "$proxy" "$kind"
		done
	done
fi
print

#!/bin/bash
# job.sh PROXIES TRACE SCENE LOAD WINDOW [OPTION...]
#
# Replay one window of a trace through several proxies at the same time, each
# with its own servers, and print one JSON line per proxy.  The options go to
# bench-replay.  The ports are fixed, so the caller provides a network
# namespace.
#
# PROXIES is a list of drover, nginx-least, nginx-hash and haproxy-MAXCONN.
# haproxy-MAXCONN-MS also has a queue timeout of MS milliseconds.
set -eu
. "$(dirname "$0")/common.sh"
use_test_library
proxies=$1 trace=$2 scene=$3 load=$4 window=$5
shift 5
ulimit -n "$(ulimit -H -n)"
# The same as the client's patience and drover's default queue time.
queue_s=30

# each_server TEXT: print TEXT for each server, with "&" replaced by its port.
each_server() {
	seq $((port + 1)) $((port + servers)) | sed "s|.*|$1|"
}

# Only the addresses are configured.  Everything else has its default.
start_drover() {
	cat >"$work/$proxy.conf" <<END
cluster:
  listen: ""
backend:
  discover: false
backends:
$(each_server "  - {name: b&, kind: $kind, url: \"http://127.0.0.1:&\"}")
router:
  peers: ""
  listen: 127.0.0.1:$port
END
	start "$proxy" droverd -r "$work/run" -s "$work/state" \
	    -f "$work/$proxy.conf"
}

# start_nginx METHOD.  With one process, least_conn sees all connections.
start_nginx() {
	cat >"$work/$proxy.conf" <<END
daemon off;
master_process off;
pid $work/$proxy.pid;
error_log stderr crit;
events { worker_connections 8192; }
http {
	access_log off;
$(for use in client_body proxy fastcgi uwsgi scgi; do
	echo "	${use}_temp_path $work/$proxy.$use;"
done)
	client_max_body_size 0;
	client_body_buffer_size 1m;
	upstream servers {
		$1;
$(each_server '		server 127.0.0.1:&;')
		keepalive 256;
	}
	server {
		listen 127.0.0.1:$port backlog=4096;
		location / {
			proxy_pass http://servers;
			proxy_http_version 1.1;
			proxy_set_header Connection "";
			proxy_buffering off;
			proxy_next_upstream error timeout non_idempotent;
		}
	}
}
END
	start "$proxy" nginx -e stderr -p "$work" -c "$work/$proxy.conf"
}

# start_haproxy MAXCONN [QUEUE_MS]
start_haproxy() {
	local path=/health
	[ "$kind" != ollama ] || path=/api/version
	cat >"$work/$proxy.conf" <<END
global
	nbthread 1
	maxconn 4096
defaults
	mode http
	option http-no-delay
	option redispatch 1
	retries 3
	retry-on all-retryable-errors
	timeout connect 5s
	timeout queue ${2:-${queue_s}000}
	timeout client 600s
	timeout server 600s
listen servers
	bind 127.0.0.1:$port
	balance leastconn
	http-reuse always
	option httpchk GET $path
	default-server maxconn $1 check inter 1s observe layer4 error-limit 1 \
on-error mark-down
$(each_server '	server s& 127.0.0.1:&')
END
	start "$proxy" haproxy -db -f "$work/$proxy.conf"
}

start_proxy() {
	case $proxy in
	drover)		start_drover ;;
	nginx-least)	start_nginx least_conn ;;
	nginx-hash)	start_nginx 'hash $http_replay_key consistent' ;;
	haproxy-[1-9]*-[1-9]*)
		start_haproxy "$(cut -d - -f 2 <<<"$proxy")" "${proxy##*-}" ;;
	haproxy-[1-9]*)	start_haproxy "${proxy#*-}" ;;
	*)		fail "invalid proxy \"$proxy\": expected drover," \
			    "nginx-least, nginx-hash or haproxy-MAXCONN" ;;
	esac
}

replay_has_started() {
	[ -s "$work/replay-$proxy.log" ] || gone "${replays[$proxy]}"
}

is_listening() {
	: <>"/dev/tcp/127.0.0.1/${ports[$proxy]}"
}

proxy_is_settled() {
	! gone "${pids[$proxy]}" || return 0
	is_listening || return 1
	[ "$proxy" = drover ] || return 0
	droverctl -d "$work/run" --json backends | jq -e \
	    "[.. | objects | select(.state? == \"up\")] | length == $servers" ||
	    return 1
	# A stream is resumed only among servers that have been probed.
	[ "$kind" = ollama ] ||
	    droverstat -d "$work/run" -1 -j -t fingerprint | jq -e \
	    ".tables.fingerprint | map(select(.probe != \"\")) |
	    length == $servers"
}

# Print the CPU time of a proxy and its children, in milliseconds.
cpu_ms() {
	local pid=${pids[$proxy]}
	for pid in "$pid" $(cat "/proc/$pid/task/$pid/children"); do
		cat "/proc/$pid"/task/*/schedstat
	done 2>/dev/null | awk '{ ns += $1 } END { printf "%.0f", ns / 1e6 }'
}

declare -A ports pids replays cpu_before
port=$first_port
for proxy in $proxies; do
	start "replay-$proxy" "$DROVER_BUILD/bench/bench-replay" -s "$scene" \
	    -l "$load" -w "$window" "$@" -- "$trace" "$port"
	ports[$proxy]=$port replays[$proxy]=$last
	await_within 120 'the mock servers' replay_has_started
	read -r word kind servers _ <"$work/replay-$proxy.log"
	[ "$word" = ready ] || fail 'cannot start the mock servers'
	start_proxy
	pids[$proxy]=$last
	port=$((port + 10))
done
for proxy in $proxies; do
	await_within 300 "$proxy to start" proxy_is_settled
	! gone "${pids[$proxy]}" || fail "cannot start $proxy"
done
for proxy in $proxies; do
	cpu_before[$proxy]=$(cpu_ms)
done
kill -USR1 "${replays[@]}"
for proxy in $proxies; do
	wait "${replays[$proxy]}" || fail "the replay through $proxy failed"
	! gone "${pids[$proxy]}" || fail "$proxy exited during the replay"
	tail -n 1 "$work/replay-$proxy.log" | jq -c \
	    --arg trace "$(basename "${trace%.*}")" --arg scene "$scene" \
	    --arg proxy "$proxy" --arg load "$load" --arg window "$window" \
	    --argjson cpu_ms $(($(cpu_ms) - cpu_before[$proxy])) \
	    '{$trace, $scene, load: ($load | tonumber),
	    window: ($window | tonumber), $proxy} + . + {$cpu_ms}'
done
kill "${pids[@]}"
wait

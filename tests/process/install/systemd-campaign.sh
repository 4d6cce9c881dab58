#!/bin/bash
# Inject 20 faults into a real Ollama under real systemd, with unscaled timers
# and stage auto, and print the time from each to the first served request.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"

inject() {
	local server
	server=$(property n1 ollama MainPID)
	case $1 in
	frozen-server)	on n1 kill -STOP "$server" ;;
	frozen-runner)	on n1 pkill -STOP -P "$server" ;;
	killed-runner)	on n1 pkill -KILL -P "$server" ;;
	killed-server)	on n1 kill -KILL "$server" ;;
	start-limit)
		put n1 /etc/systemd/system/ollama.service.d/limit.conf \
		    '[Unit]' StartLimitIntervalSec=1h StartLimitBurst=3 \
		    '[Service]' RestartSec=100ms 'ExecStartPre=test ! -e /broken'
		on n1 sh -c "touch /broken; systemctl daemon-reload
		    kill -KILL $server
		    until systemctl -q is-failed ollama; do sleep 0.2; done
		    rm /broken" ;;
	esac
}

add_machine n1
install_ollama n1
install_drover n1
configure n1 'policies: [{name: all, class: "backend.*", stage: auto}]'
for _ in 1 2 3 4; do
	for fault in frozen-server frozen-runner killed-runner killed-server \
	    start-limit; do
		# The guards allow only three repairs of a backend in an hour.
		on n1 sh -c 'systemctl stop droverd
		    rm -rf /var/lib/drover/* /etc/systemd/system/ollama.service.d
		    systemctl daemon-reload; systemctl reset-failed
		    systemctl restart ollama droverd'
		await 120 "a response" generate n1
		await 60 "the owner" backend_is n1 ollama \
		    '.repair == "unit" and .models_loaded == 1'
		began=$SECONDS
		inject $fault
		if (await 120 "the repair of $fault" generate n1 5); then
			echo "$((SECONDS - began)) s $fault" | tee -a "$work/times"
		fi
	done
done
repaired=$(wc -l <"$work/times")
echo "$repaired of 20 repaired; median" \
    "$(sort -n "$work/times" | sed -n '11s/ .*//p') s"
[ "$repaired" -ge 19 ] || fail "too few faults were repaired"

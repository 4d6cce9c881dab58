#!/bin/bash
# The kernel kills a server for lack of memory three times, and its supervisor
# starts it again at once.  A fault must say so.  The kernel's counter is a
# substitute, because a real shortage would disturb other tests.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"

# Without a stall of allocations, the node as a whole is not short of memory.
count_kills() {
	printf 'oom_kill %d\nallocstall_normal 0\n' "$1" 1<>"$work/vmstat"
}

supervise() {
	for _ in 1 2 3 4 5 6 7 8 9; do
		"$work/llama-server-8080" || true
	done
}

count_kills 0
mount --bind "$work/vmstat" /proc/vmstat
real_command llama-server 8080
start server supervise
backend llama http://127.0.0.1:8080
# shellcheck disable=SC2119
run_drover
for kills in 1 2 3; do
	reject 'an early fault' within 12 fault_says backend.oom
	count_kills $kills
	pkill -KILL -x llama-server
done
await 'the fault' fault_says 'backend.oom.*3 times'
await 'the alert' notified 'the kernel killed tiny'

#!/bin/bash
# Ollama crashes, Ollama hangs, and the disk is filling up.  The first screen shows
# each fault with its plan, and the keys that it names approve the plan.  Needs
# root to mount a small file system.

# Enter a mount namespace before creating anything that would need cleanup.
[ "$(id -u)" -eq 0 ] || { echo "SKIP: needs root, to mount a small disk"
    exit 77; }
[ -n "${DROVER_MOUNTS:-}" ] || exec env DROVER_MOUNTS=1 unshare -m "$0" "$@"
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/healing-library.sh"
. "$tests/lib/console-library.sh"
time_scale 4
real_install

# Create a model store with one referenced blob and one old orphan.
mkdir "$work/models"
mount -t tmpfs -o size=32m none "$work/models" ||
    skip "cannot mount a file system"
cleanup_test() {
	[ "${status:-0}" -eq 0 ] || screen >&2 || true
	mux kill-server 2>/dev/null || true
	real_end
	umount -l "$work/models" || true
}
mkdir -p "$work/models/blobs" "$work/models/manifests/host/tiny"
used=$(printf 'a%.0s' $(seq 64))
rubbish=$(printf 'b%.0s' $(seq 64))
printf '{"config":{"digest":"sha256:%s"},"layers":[]}' "$used" \
    >"$work/models/manifests/host/tiny/latest"
head -c 1000000 /dev/zero >"$work/models/blobs/sha256-$used"
head -c 20000000 /dev/zero >"$work/models/blobs/sha256-$rubbish"
touch -d '3 days ago' "$work/models/blobs/sha256-$rubbish"

server() {
	ss -Hltnp "sport = :$real_port" | sed -n 's/.*pid=\([0-9]*\).*/\1/p'
}

real_start ollama 0
kill -KILL "$(server)"
cat >"$work/drover.conf" <<END
node:
  name: n1
collect:
  model_store: $work/models
backends:
  - name: ollama
    url: $real_url
    command: $work/ollama-$real_port
policies:
  - name: by-hand
    allow: backend.restart disk.clean
END
launch
await "drover starts the backend" backend_is up
real_post /api/generate \
    '{"model":"tiny:latest","prompt":"a","options":{"num_predict":3}}' \
    >"$work/first.log"
await "the model is in memory" eval '"$ctl" -j models |
    jq -e ".models[] | select(.state == \"loaded\")"'
# shellcheck disable=SC2034 # for console-library.sh
place="-d $work/run"
open_console 100 24
# A slow start of Ollama raises a fault for a while.
await "the console shows no faults" \
    output_has '^drover  ● ok  .* on ' screen

# approve CLASS STRATEGY: approve the plan with the keys that the screen names.
approve() {
	await_within 90 "a plan is proposed for $1" \
	    output_has "its repair ($2) .*awaits approval" \
	    screen
	see '^! .* (since '
	see '^drover  !.*  1 plan needs approval  '
	see '  a approve  '
	keys a
	see 'y approve  x reject'
	see "│ Problem  .*n1"
	[ "$2" != disk.clean ] || see '│ Impact  *removes 1 file, .*: sha256-'
	keys Enter
	see '^reason:'
	keys 'seen it' Enter
	see '^approval of P[0-9]* recorded$'
	await_within 90 "the plan has succeeded" \
	    plan '.state == "succeeded"' "$1"
}

kill -KILL "$(server)"
approve backend.crash backend.restart
await "the backend responds again" backend_is up

kill -STOP "$(server)"
approve backend.stuck backend.restart
await "the backend responds again" backend_is up

head -c 11500000 /dev/zero >"$work/models/more"
approve disk.full disk.clean
[ ! -e "$work/models/blobs/sha256-$rubbish" ] ||
    fail "the unused file was not removed"
finish

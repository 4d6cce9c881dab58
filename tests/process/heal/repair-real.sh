#!/bin/bash
# A long prompt causes no repair, a hook that falsely reports success is
# detected, and a full model store is cleaned.  Needs root to mount a small file
# system.

# Enter a mount namespace before creating anything that would need cleanup.
[ "$(id -u)" -eq 0 ] || { echo "SKIP: needs root, to mount a small disk"
    exit 77; }
[ -n "${DROVER_MOUNTS:-}" ] || exec env DROVER_MOUNTS=1 unshare -m "$0" "$@"
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/healing-library.sh"
mkdir -m 0700 "$work/hooks"

# Create a model store with one referenced blob.
mkdir "$work/models"
mount -t tmpfs -o size=32m none "$work/models" ||
    skip "cannot mount a file system"
cleanup_test() {
	umount -l "$work/models" || true
}
mkdir -p "$work/models/blobs" "$work/models/manifests/host/tiny"
used=$(printf 'a%.0s' $(seq 64))
rubbish=$(printf 'b%.0s' $(seq 64))
printf '{"config":{"digest":"sha256:%s"},"layers":[]}' "$used" \
    >"$work/models/manifests/host/tiny/latest"
head -c 1000000 /dev/zero >"$work/models/blobs/sha256-$used"
touch -d '3 days ago' "$work/models/blobs/sha256-$used"

# The hook reports success without restarting anything.
cat >"$work/hooks/backend.restart" <<END
#!/bin/sh
echo restarted
END
chmod 0755 "$work/hooks" "$work/hooks/backend.restart"

stand_in_start llama-server 0
echo "$real_port" >"$work/port"
cat >"$work/drover.conf" <<END
node:
  name: n1
collect:
  interval: 200ms
  model_store: $work/models
backend:
  probe_interval: 200ms
  probe_timeout: 1s
  canary_timeout: 2s
backends:
  - name: llama
    url: $real_url
healing:
  hooks: $work/hooks
policies:
  - name: by-itself
    stage: auto
    allow: backend.restart disk.clean
END
launch
await "the backend is up" backend_is up

# A server that is busy with a long prompt responds to nothing, but needs no
# repair.
kill -WINCH "$real_pid"
await "the backend is silent" backend_is silent
await "the backend recovers by itself" backend_is up
"$ctl" -j plans --ended | jq -e '[.plans[] |
    select(.strategy != "watch")] | length == 0' >/dev/null ||
    fail "a long prompt caused a repair: $("$ctl" plans --ended)"

# Verification finds that the hook had no effect, and the fault is escalated.
# The timers alone take 114 s.
kill -KILL "$real_pid"
await_within 180 "the plan is judged to have no effect" plan \
    '.verdict == "no-effect" and .state == "rolled-back"' backend.crash
"$ctl" plan "$(newest)" | finds "nothing answers at $real_url" ||
    fail "$("$ctl" plan "$(newest)")"
await "the fault is escalated" fault backend.crash '.state == "escalated"'

# When the disk fills up, the unreferenced blob is removed.
head -c 31000000 /dev/zero >"$work/models/blobs/sha256-$rubbish"
touch -d '3 days ago' "$work/models/blobs/sha256-$rubbish"
await_within 90 "the disk is cleaned" plan '.state == "succeeded"' disk.full
await_within 30 "the fault is resolved" fault disk.full '.state == "resolved"'
[ ! -e "$work/models/blobs/sha256-$rubbish" ] ||
    fail "the unused file was not removed"
[ -e "$work/models/blobs/sha256-$used" ] || fail "a model file was removed"

check
finish

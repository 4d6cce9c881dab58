#!/bin/bash
# A direct client of a real Ollama cannot add a model.  The registry refuses a
# pull because the server is too old, and an import does not fit on the disk.
#
# Right outcome: status or doctor reports each failure.
#
# Known limits: Ollama logs status 200 and no error for a streamed pull that the
# registry refuses.  drover does not judge uploads.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"
export url=http://127.0.0.1:11434

# drover can skip a request in the second in which it has started.
is_served() {
	post chat/1 /api/generate '{"model": "tiny", "prompt": "a",
	    "options": {"num_predict": 8}}'
	within 5 output_has tiny droverctl requests
}

# The mount is in the trial's own namespace, and ends with it.
mount -t tmpfs -o size=64m store /mnt
ln -s /mnt "$work/ollama-models"
serve ollama
run_drover
await 'a request in the log' is_served
start registry python3 "$mock_program" registry "$work/registry.port" "$work"
await 'the registry' test -s "$work/registry.port"
model=127.0.0.1:$(<"$work/registry.port")/library/newest
truncate -s 80M "$work/import"
digest=sha256:$(sha256sum <"$work/import" | cut -c 1-64)

for _ in 1 2 3; do
	expect 'a refused pull' output_has 412 curl -s $url/api/pull \
	    -d "{\"model\": \"$model\", \"insecure\": true}"
	expect 'a failed upload' output_has 'no space' curl -s -X POST \
	    -T "$work/import" "$url/api/blobs/$digest"
done
known_limit 'a report of the pull' within 20 reported 'pull.*fail|fail.*pull'
known_limit 'a report of the import' reported '(import|upload).*(fail|space)'
reject 'a restart' proposed 'restart|recover'

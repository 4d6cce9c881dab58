#!/bin/bash
# DROVER_TEST_SERVERS replaces the pinned servers, and leaves their cache alone.
. "$(dirname "$0")/../lib/library.sh"

find_servers() {
	XDG_CACHE_HOME=$work/cache DROVER_TEST_SERVERS=$1 \
	    "$DROVER_SOURCE/tests/real/install" servers >"$work/install.log"
}

folder="$work/other servers"
mkdir -p "$folder/bin"
touch "$folder"/{bin/llama-server,{tiny,vectors,large}.gguf}
! find_servers "$folder" || fail "a folder without Ollama was accepted"
grep -q bin/ollama "$work/install.log" || fail "the missing file is not named"

touch "$folder/bin/ollama"
find_servers "$folder" || fail "a complete folder was refused"
[ "$(cat "$work/install.log")" = "$folder" ] || fail "another folder is used"
! (cd "$folder" && find_servers .) || fail "a relative path was accepted"
[ ! -e "$work/cache" ] || fail "the cache was changed"

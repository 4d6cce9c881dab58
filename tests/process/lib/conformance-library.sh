# Functions that compare the results of real client libraries with and without
# drover.  Source this file after real.sh.

# Start an Ollama with several slots.  A client that disconnects in mid-response
# can leak a slot until the model is unloaded (Ollama issue 17131), which would
# block a server with a single slot.
ollama_start() {
	real_start ollama 0 OLLAMA_NUM_PARALLEL=4
	real_models vectors
}

# calls NAME URL ollama|openai: run the client calls and write the results to
# NAME.txt.
calls() {
	(cd "$stand_in" && exec ./node "$DROVER_SOURCE/tests/real/conformance.mjs" \
	    "$2" "$3") >"$work/$1.txt" 2>"$work/$1.log" ||
	    fail "the client for $1 failed"
}

# take_key NODE URL...: export a key that may manage models on all nodes, and
# wait until the routers at the URLs accept it.  Needs cluster-library.sh.
take_key() {
	local node=$1 url
	shift
	DROVER_KEY=$(ctl "$node" key put deploy --manage 2>"$work/advice") ||
	    fail "cannot create a key: $(cat "$work/advice")"
	export DROVER_KEY
	for url; do
		await "$url to accept the key" curl -fsS -o "$work/known" \
		    -H "Authorization: Bearer $DROVER_KEY" "$url/api/tags"
	done
}

# Remove the differences that tests/real/answers.open explains, and the request
# id that Anthropic's client includes in errors.
but_for_words() {
	sed "s/; an alias can give[a-z ]*; see drover-aliases(7)//g
	    s/\\\\\"none\\\\\" not found, try pulling it first/'none' not found/
	    s/([^ ,]*, path: /(path: /" "$1"
}

# same NAME: fail unless the results equal those of the direct calls.
same() {
	[ "$(wc -l <"$work/direct.txt")" -ge 8 ] || fail 'too few calls'
	diff <(but_for_words "$work/direct.txt") \
	    <(but_for_words "$work/$1.txt") | cut -c 1-400 \
	    >"$work/difference.log"
	[ ! -s "$work/difference.log" ] ||
	    fail "$1 does not respond as the server does"
}

# Print the number of generate requests that the Ollama at $real_port has ended.
ended_requests() {
	grep -c 'POST *"/api/generate[?"]' "$work/server-$real_port.log" || true
}
has_ended() {
	[ "$(ended_requests)" -ge "$1" ]
}

# leave URL [COMMAND...]: disconnect in the middle of a stream, and wait until
# Ollama has ended the request and COMMAND succeeds.  Ollama's runner is stopped
# meanwhile, so only a cancellation by the router can end the request.
leave() {
	local client before
	rm -f "$work/left"
	curl -sSN -o "$work/left" "$1/api/generate" -d '{"model": "tiny",
	    "prompt": "a", "options": {"num_predict": 4000}}' &
	client=$!
	await 'its first tokens' [ -s "$work/left" ]
	pkill -STOP -P "$real_pid"
	before=$(ended_requests)
	kill $client
	await "Ollama to end the request abandoned at $1" has_ended \
	    $((before + 1))
	[ $# -eq 1 ] || await "${*:2} after the client left" "${@:2}"
	pkill -CONT -P "$real_pid"
}

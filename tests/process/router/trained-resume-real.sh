#!/bin/bash
# A server is killed while a trained model responds, and the stream reads on
# without a repeated or missing character.  The prompts leave the model little
# choice, because rounding differs between reading a text and generating it.
# An optional argument selects one kind of server.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
real_install
trained_install

both_are_routed() {
	"$bin/droverstat" -1 -d "$work/run" -j -t route |
	    jq -e '[.tables.route[] | select(.model | test("smol"))] |
	    length == 2'
}

# interrupt PATH PROMPT CUT: kill the server when the response contains CUT.
interrupt() {
	local name backends=() pids=()
	for name in a b; do
		trained_start "$kind" 0
		backends+=("  - {name: $name, url: \"$real_url\"}")
		pids+=("n1/$name=$real_pid")
	done
	router_run backends: "${backends[@]}"
	await "both replicas" both_are_routed
	trained_check resume "$router" "$work/state/access.log" "$@" "${pids[@]}"
	kill "$droverd"
	wait "$droverd"
	real_end
	rm -rf "$work/state" "$work/run"
}

list=$(printf '%s\n' 'Repeat this list of months:' '1. January' '2. February' \
    '3. March' '4. April' '5. May' '6. June' '7. July' '8. August' \
    '9. September' '10. October' '11. November' '12. December')
for kind in ${2:-llama-server ollama}; do
	chat=/v1/chat/completions raw=/v1/completions
	[ "$kind" != ollama ] || chat=/api/chat raw=/api/generate
	# Cut within a number, after a word, and after white space.
	interrupt $raw '101, 102, 103, 104, 105,' '107, 1'
	interrupt /v1/chat/completions "$list" January
	interrupt $chat "$list" $'\n'
done

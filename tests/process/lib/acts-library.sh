# Acts that are asked for until they are acknowledged, and the file of those
# that were.  Who sources this has act METHOD PATH BODY, which prints the
# answer.

# number_of ANSWER, index_of ANSWER: without a program for each.
number_of() {
	[[ $1 =~ \"reply\":\{\"number\":([0-9]+) ]] && echo "${BASH_REMATCH[1]}"
}
index_of() {
	[[ $1 =~ \"index\":([0-9]+) ]] && echo "${BASH_REMATCH[1]}"
}

# client FILE NAME: notes and holds, one after the other, each asked for
# with the same request id until it is acknowledged, until the file
# $work/stop is there.  FILE gets "request index" of each; a refusal ends
# it with 1.  $tries counts how often it asked.
client() {
	local i=0 request body path answer number
	tries=0
	while [ ! -e "$work/stop" ]; do
		i=$((i + 1))
		request=$2-$i
		path=notes
		body="{\"object\":\"$2\",\"text\":\"note $i\""
		if [ $((i % 8)) -eq 0 ]; then
			path=holds
			body="{\"scope\":\"$2-$i\",\"for_seconds\":3600"
			body+=",\"reason\":\"hold $i\""
		fi
		body+=",\"request\":\"$request\"}"
		while :; do
			tries=$((tries + 1))
			answer=$(act POST $path "$body" 2>/dev/null) || answer=
			number=$(number_of "$answer") || number=
			case $number in
			1000)	break ;;
			''|500[123456]|5010) sleep 0.01 ;;
			*)	echo "$request refused: $answer" >&2
				return 1 ;;
			esac
		done
		echo "$request $(index_of "$answer")" >>"$1"
	done
}

# is_answered PATH BODY: the response, left in $again, asks for no retry.
is_answered() {
	again=$(act POST "$@") &&
	    [[ ! $(number_of "$again") =~ ^(500[1-6]|5010)?$ ]]
}

# ask_again FILE: the newest acts in it are still remembered by their id:
# asked for again each is repeated, and nothing comes of it.
ask_again() {
	local request index again body
	tail -n 60 "$1" >"$work/newest"
	while read -r request index; do
		[ $((${request##*-} % 8)) -eq 0 ] && continue
		body="{\"object\":\"${request%-*}\""
		body+=",\"text\":\"note ${request##*-}\""
		await 60 "a leader to answer $request" is_answered notes \
		    "$body,\"request\":\"$request\"}"
		[[ $again == *'"repeated":true'* ]] &&
		    [ "$(index_of "$again")" = "$index" ] ||
		    fail "$request at $index asked for again: $again"
	done <"$work/newest"
}

# Functions that retry operator commands until they are acknowledged, and record
# the acknowledgements in a file.  The caller must define "act METHOD PATH
# BODY", which prints the response.

# number_of RESPONSE, index_of RESPONSE: print the reply code or the log index.
# They avoid the cost of starting jq.
number_of() {
	[[ $1 =~ \"reply\":\{\"number\":([0-9]+) ]] && echo "${BASH_REMATCH[1]}"
}
index_of() {
	[[ $1 =~ \"index\":([0-9]+) ]] && echo "${BASH_REMATCH[1]}"
}

# client FILE NAME: create notes and holds until $work/stop exists.  Each
# command is retried with the same request id until it is acknowledged, and then
# "REQUEST INDEX" is appended to FILE.  Returns 1 if a command is rejected.
# $tries counts the attempts.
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

# is_answered PATH BODY: post a command and succeed if it needs no retry.  The
# response is left in $again.
is_answered() {
	again=$(act POST "$@") &&
	    [[ ! $(number_of "$again") =~ ^(500[1-6]|5010)?$ ]]
}

# ask_again FILE: resend the newest notes in FILE.  Each must be recognized as a
# duplicate by its request id and return its original log index.
ask_again() {
	local request index again body
	tail -n 60 "$1" >"$work/newest"
	while read -r request index; do
		[ $((${request##*-} % 8)) -eq 0 ] && continue
		body="{\"object\":\"${request%-*}\""
		body+=",\"text\":\"note ${request##*-}\""
		await "a leader to respond to $request" is_answered notes \
		    "$body,\"request\":\"$request\"}"
		[[ $again == *'"repeated":true'* ]] &&
		    [ "$(index_of "$again")" = "$index" ] ||
		    fail \
		    "wrong response to repeating $request at $index: $again"
	done <"$work/newest"
}

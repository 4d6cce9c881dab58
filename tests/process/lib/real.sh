# Model servers for a test script; sourced after library.sh.
#
# The real Ollama and llama-server are for everything that they can be made to
# do; the stand-in (tests/real/server.mjs) is for the rest: nonsense, work that
# answers nothing, downloads.
#
# They have one thread each: several would wait for each other in loops, which
# takes seconds a token where tests share the processors.  Ollama ends an
# answer, without an end, that repeats one token; a penalty that grows with each
# use of a token keeps tiny from it.

# Fetch the real ones, or skip the test with the reason.
real_install() {
	real=$("$DROVER_SOURCE/tests/real/install" servers) || skip "$real"
}

answers_at() {
	curl -fs --noproxy '*' --max-time 2 "$1" >"$work/answers.log" 2>&1
}

# real_command KIND PORT [ARGUMENT...]: the script $work/KIND-PORT starts that
# server in its place, with the models that real_models gave it.
real_command() {
	local kind=$1 port=$2 alias='--alias tiny'
	shift 2
	# A second one would be another name of the same.
	[[ " $* " != *' --alias '* ]] || alias=
	case $kind in
	ollama)
		cat >"$work/$kind-$port" <<-END
		#!/bin/sh
		export DROVER_TEST="$work" HOME="$work" \
		    OLLAMA_MODELS="$work/ollama-models" \
		    OLLAMA_HOST=127.0.0.1:$port OLLAMA_NO_CLOUD=1 $*
		exec "${real_ollama:-$real/bin/ollama}" serve
		END
		;;
	llama-server)
		cat >"$work/$kind-$port" <<-END
		#!/bin/sh
		export DROVER_TEST="$work"
		exec "$real/bin/llama-server" --offline --host 127.0.0.1 \
		    --port $port -m "$real/tiny.gguf" $alias \
		    -c 8192 -np 2 -t 1 --metrics $*
		END
		;;
	esac
	chmod +x "$work/$kind-$port"
}

# real_start KIND PORT [ARGUMENT...]: PORT 0 is one that is free.  Arguments
# are options of llama-server, or settings of Ollama as NAME=VALUE.  Sets
# real_pid, real_port, real_url; what it says is in $work/server-PORT.log.
# Every Ollama of a test has tiny, and the same models as the others, unless
# it is given OLLAMA_MODELS of its own.
real_start() {
	local kind=$1 port=$2
	shift 2
	[ "$port" != 0 ] || port=$(free_port)
	real_command "$kind" "$port" "$@"
	"$work/$kind-$port" >>"$work/server-$port.log" 2>&1 &
	real_pid=$!
	started="$started $real_pid"
	real_port=$port
	real_url=http://127.0.0.1:$port
	if [ "$kind" = ollama ]; then
		await 60 "Ollama to answer" answers_at "$real_url/api/version"
		real_has tiny || real_models tiny
	else
		await 60 "llama-server to be ready" answers_at \
		    "$real_url/health"
	fi
}

# real_several DIRECTORY [OPTION...]: a llama-server that starts another for each
# model there.  Sets real_url.
real_several() {
	real_port=$(free_port)
	real_url=http://127.0.0.1:$real_port
	start "server-$real_port" "$real/bin/llama-server" --offline \
	    --host 127.0.0.1 --port "$real_port" -c 2048 -np 2 -t 1 --metrics \
	    --models-dir "$@"
	await 60 "llama-server to be ready" answers_at "$real_url/health"
}

# real_end: every server of this test ends, with what it has started: those
# that drover started are no children of ours.
real_end() {
	kill_marked "DROVER_TEST=$work"
}

# What a model needs in its template to be given tools.
with_tools='TEMPLATE """{{ .Tools }}{{ range .Messages }}{{ .Role }}: {{ .Content }}
{{ range .ToolCalls }}{"name": "{{ .Function.Name }}",
"arguments": {{ .Function.Arguments }}}{{ end }}{{ end }}"""'

# real_models MODEL...: the Ollama at real_url gets them: tiny, vectors, large,
# and tools, which is tiny with a template for them.
real_models() {
	local model
	for model in "$@"; do
		case $model in
		tools)	printf 'FROM tiny\n%s\n' "$with_tools" ;;
		large)	printf 'FROM %s\nPARAMETER num_thread 1\n' \
			    "$real/$model.gguf" ;;
		*)	printf 'FROM %s\nPARAMETER %s\nPARAMETER %s\n' \
			    "$real/$model.gguf" 'num_thread 1' \
			    'frequency_penalty 0.5' ;;
		esac >"$work/Modelfile"
		HOME="$work" OLLAMA_HOST="${real_url#http://}" \
		    "$real/bin/ollama" create "$model" -f "$work/Modelfile" \
		    >"$work/create.log" 2>&1 ||
		    fail "ollama create $model: $(cat "$work/create.log")"
	done
}

# real_has MODEL: the Ollama at real_url has it.
real_has() {
	output_has "\"name\":\"$1:latest\"" curl -sS --noproxy '*' \
	    "$real_url/api/tags"
}

# real_post PATH JSON: the answer.
real_post() {
	curl -sS --noproxy '*' --max-time 120 "$real_url$1" -d "$2"
}

# Fetch what the stand-in needs, or skip the test with the reason.
stand_in_install() {
	stand_in=$("$DROVER_SOURCE/tests/real/install") || skip "$stand_in"
}

# stand_in_start ollama|llama-server PORT: sets real_pid, real_port, real_url.
stand_in_start() {
	rm -f "$work/server.log"
	(cd "$stand_in" && exec ./node \
	    "$DROVER_SOURCE/tests/real/server.mjs" tiny.gguf "$1" "$2") \
	    >"$work/server.log" 2>&1 &
	real_pid=$!
	started="$started $real_pid"
	await 60 "the server to listen" grep -q ^listening "$work/server.log"
	real_port=$(sed -n 's/^listening //p' "$work/server.log")
	real_url=http://127.0.0.1:$real_port
}

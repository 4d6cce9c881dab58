# Model servers for test scripts.  Source this file after library.sh.
#
# Tests use the real Ollama and llama-server wherever possible.  The stand-in
# (tests/real/server.mjs) covers the rest: garbage output, work without output,
# and downloads.
#
# Each server has one thread.  Several threads would spin waiting for each
# other, which costs seconds per token when tests share the CPUs.  Ollama aborts
# a response that keeps repeating one token, so the tiny model gets a frequency
# penalty.

# Install the real servers, or skip the test.
real_install() {
	real=$("$DROVER_SOURCE/tests/real/install" \
	    "${DROVER_TEST_COMPONENT:-servers}") || skip "$real"
}

# Install the trained models in $trained, or skip the test.
trained_install() {
	trained=$("$DROVER_SOURCE/tests/real/install" trained) ||
	    skip "$trained"
}

# trained_start ollama|llama-server PORT: like real_start, with the model smol.
trained_start() {
	if [ "$1" = ollama ]; then
		real_start ollama "$2"
		real_has smol || real_models smol
	else
		real_start "$@" -m "$trained/smol.gguf" --alias smol -c 2048
	fi
}

# trained_check CHECK ARGUMENT...: see tests/real/output.py.
trained_check() {
	python3 -u "$DROVER_SOURCE/tests/real/output.py" "$@" ||
	    fail "the check \"$*\" failed"
}

# vllm_command MODEL PORT [OPTION...]: write the script $work/vllm-PORT, which
# serves a trained model with the real vLLM.
vllm_command() {
	local vllm
	vllm=$("$DROVER_SOURCE/tests/real/install" vllm) || skip "$vllm"
	cat >"$work/vllm-$2" <<-END
	#!/bin/sh
	exec "$vllm/bin/vllm" serve "$trained/$1" --served-model-name $1 \
	    --host 127.0.0.1 --port $2 --dtype float32 --enforce-eager \
	    --disable-uvicorn-access-log ${*:3}
	END
	chmod +x "$work/vllm-$2"
}

answers_at() {
	curl -fs --noproxy '*' --max-time 2 "$1" >"$work/answers.log" 2>&1
}

# real_command KIND PORT [ARGUMENT...]: write the script $work/KIND-PORT, which
# executes that server.  An Ollama has the models created by real_models.
real_command() {
	local kind=$1 port=$2 alias='--alias tiny'
	shift 2
	# A second --alias would add a name instead of replacing the first.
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

# real_start KIND PORT [ARGUMENT...]: start a server.  PORT 0 selects a free
# port.  The arguments are llama-server options, or NAME=VALUE settings for
# Ollama.  Sets real_pid, real_port and real_url, and logs to server-PORT.log.
# Every Ollama has the model tiny.  All Ollamas of a test share their models
# unless OLLAMA_MODELS is given.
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
		await "Ollama to respond" answers_at "$real_url/api/version"
		real_has tiny || real_models tiny
	else
		await "llama-server to be ready" answers_at \
		    "$real_url/health"
	fi
}

# real_several DIRECTORY [OPTION...]: start a llama-server in router mode, which
# runs a child server for each model in DIRECTORY.  Sets real_url.
real_several() {
	real_port=$(free_port)
	real_url=http://127.0.0.1:$real_port
	start "server-$real_port" "$real/bin/llama-server" --offline \
	    --host 127.0.0.1 --port "$real_port" -c 2048 -np 2 -t 1 --metrics \
	    --models-dir "$@"
	await "llama-server to be ready" answers_at "$real_url/health"
}

# real_end: kill all servers of this test and their descendants, including
# servers that drover started, which are not our children.
real_end() {
	kill_marked "DROVER_TEST=$work"
}

# Ollama accepts tools only for a model whose template uses them.
with_tools='TEMPLATE """{{ .Tools }}{{ range .Messages }}{{ .Role }}: {{ .Content }}
{{ range .ToolCalls }}{"name": "{{ .Function.Name }}",
"arguments": {{ .Function.Arguments }}}{{ end }}{{ end }}"""'

# real_models MODEL...: create models in the Ollama at $real_url.  They are
# tiny, vectors, large and tools, which is tiny with a template for tool calls.
# smol and embed need trained_install.
real_models() {
	local model
	for model in "$@"; do
		case $model in
		tools)	printf 'FROM tiny\n%s\n' "$with_tools" ;;
		smol)	sed "s|^FROM \\.|FROM $trained|" \
			    "$trained/smol.Modelfile"
			printf 'PARAMETER %s 1\n' num_thread repeat_penalty ;;
		embed)	printf 'FROM %s\nPARAMETER num_thread 1\n' \
			    "$trained/embed.gguf" ;;
		large)	printf 'FROM %s\nPARAMETER num_thread 1\n' \
			    "$real/$model.gguf" ;;
		*)	printf 'FROM %s\nPARAMETER %s\nPARAMETER %s\n' \
			    "$real/$model.gguf" 'num_thread 1' \
			    'frequency_penalty 0.5' ;;
		esac >"$work/Modelfile"
		HOME="$work" OLLAMA_HOST="${real_url#http://}" \
		    "$real/bin/ollama" create "$model" -f "$work/Modelfile" \
		    >"$work/create.log" 2>&1 ||
		    fail "cannot create the model $model"
	done
}

# real_has MODEL: succeed if the Ollama at $real_url has the model.
real_has() {
	output_has "\"name\":\"$1:latest\"" curl -sS --noproxy '*' \
	    "$real_url/api/tags"
}

# real_post PATH JSON: post to the server and print the response.
real_post() {
	curl -sS --noproxy '*' --max-time 120 "$real_url$1" -d "$2"
}

# Install the dependencies of the stand-in, or skip the test.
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
	await "the server to listen" grep -q ^listening "$work/server.log"
	real_port=$(sed -n 's/^listening //p' "$work/server.log")
	real_url=http://127.0.0.1:$real_port
}

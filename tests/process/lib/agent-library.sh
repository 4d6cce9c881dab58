# Real coding agents, a drover node and real model servers.  This comment is the
# complete manual.
#
# EXAMPLE
#
#	#!/bin/bash
#	root=/path/to/the/checkout	# after "tools/build test"
#	. $root/tests/process/lib/library.sh $root/build/test/bin
#	. $root/tests/process/lib/agent-library.sh
#	agent_server ollama
#	agent_node
#	agent claude 'What do the notes say?'
#	agent_url=http://127.0.0.1:11434 agent claude 'Now without drover.'
#	agent_requests | jq -c '{path, status}'
#	droverctl faults
#
# Run the script as root, with "bash SCRIPT".  The second line that is sourced
# restarts it in a network namespace that has only the loopback interface, so
# put nothing with an effect before that line.  All default ports are free, and
# several scripts can run at once.  The script runs under "set -eu": a failing
# command ends it and prints the logs, so append "|| true" where a failure is
# acceptable.  At the end, its processes are killed and its directory, $work, is
# deleted.  "await DESCRIPTION COMMAND..." waits for a command to succeed, and
# "start NAME COMMAND..." runs one in the background, with its output in
# $work/NAME.log and its process ID in $last.
#
# SERVERS AND DROVER
#
# agent_server ollama [PORT [VARIABLE=VALUE...]]
# agent_server llama-server [PORT [OPTION...]]
#	Start a server with the model qwen3-coder and a context of 65,536
#	tokens, by default on port 11434 or 8080.  To change the context, pass
#	OLLAMA_CONTEXT_LENGTH=N or -c N.  llama-server has one slot unless you
#	pass -np N.  Sets $real_pid, and logs to $work/server-PORT.log.
# agent_node [LINE...]
#	Start drover on port 11435, and wait until it lists the model.  Its
#	backends are the servers started so far, named KIND-PORT.  Each LINE is
#	added to drover.conf, for example 'router: {keys: always}'.  Sets
#	$node_pid.  droverctl then works without options.
# agent_reset
#	Stop drover and the servers, and delete drover's state.
# agent_requests
#	Print drover's access log, which has one JSON object for each request.
#	A line can appear a moment after its response.
#
# AGENTS
#
# An AGENT is claude, codex, opencode, qwen or aider.  Each has its own home,
# $work/AGENT, and works in the Git repository $work/AGENT/project.  It inherits
# no environment, and its telemetry and updates are off.  A script that runs no
# agent sources this file with without_agents=yes, which saves their download.
#
# agent AGENT PROMPT [OPTION...]
#	Configure the agent from its recipe in drover-clients(7), let it work on
#	one prompt without asking for permission, and print its output.  The
#	options go to the agent; claude takes --continue, for example.
# agent_shell AGENT SCRIPT [ARGUMENT...]
#	Run a shell script in the agent's environment, without the recipe.  Use
#	it for a configuration of your own.
#
# These variables apply to both, and may be set for a single call:
#
#	agent_url	http://127.0.0.1:11435	Replaces the recipe's address.
#	agent_model	qwen3-coder		Replaces the recipe's model.
#	agent_key	none			The value of $DROVER_KEY.
#	agent_seconds	600			The time limit; status 124.
#	agent_user	AGENT			The name of the home directory.
#
# THE MODEL
#
# The model is not a trained one, but the servers really process its prompts,
# and generate and parse its responses.  A token has about three bytes, and an
# agent's first prompt takes up to 15 s of CPU time.
#
# Whatever the prompt says, the model thinks, and calls the agent's shell tool
# with "cat notes.txt".  If the result contains "marzipan", as that file does,
# it responds "The notes have arrived intact.", and otherwise "The result lacks
# the word."  For a large result, run "agent_shell AGENT 'seq 9999 >>notes.txt'"
# first.  If a request offers no shell tool, as with aider, the model asks for
# the file until a message contains the word.  A prompt with "RAMBLE!!" gets an
# endless response.

export DROVER_SOURCE=${DROVER_SOURCE:-${tests%/tests/process}}
. "$tests/lib/real.sh"
real_install
[ -n "${without_agents:-}" ] ||
    agents=$("$DROVER_SOURCE/tests/real/install" agents) || skip "$agents"
if [ "${DROVER_AGENTS_UNSHARED:-}" != $$ ]; then
	unshare -rn true 2>/dev/null || skip "cannot create namespaces"
	rmdir "$work"
	exec env DROVER_AGENTS_UNSHARED=$$ unshare -rn bash "$0" "$@"
fi
ip link set lo up

export PATH=$bin:$PATH DROVER_RUNTIME_DIRECTORY=$work/run no_proxy='*'
agent_backends=() agent_pids=()
mkdir "$work/model"
python3 "$DROVER_SOURCE/tests/real/agent_model.py" "$work/model"

# Flash attention makes this model several times slower.
agent_server() {
	local port
	if [ "$1" = ollama ]; then
		port=${2:-11434}
		real_start ollama "$port" OLLAMA_CONTEXT_LENGTH=65536 \
		    OLLAMA_FLASH_ATTENTION=0 "${@:3}"
		HOME=$work OLLAMA_HOST=127.0.0.1:$port "$real/bin/ollama" \
		    create qwen3-coder -f "$work/model/Modelfile" \
		    >"$work/create.log" 2>&1 || fail "cannot create the model"
	else
		port=${2:-8080}
		real_start "$1" "$port" -m "$work/model/agent.gguf" \
		    --alias qwen3-coder -c 65536 -np 1 -fa off "${@:3}"
	fi
	agent_backends+=("  - {name: $1-$port, url: '$real_url'}")
	agent_pids+=("$real_pid")
}

agent_node() {
	printf '%s\n' 'node: {name: n1}' backends: "${agent_backends[@]}" \
	    "$@" >"$work/drover.conf"
	start droverd droverd -f "$work/drover.conf" -r "$work/run" \
	    -s "$work/state"
	node_pid=$last
	agent_pids+=("$last")
	await 'drover to list the model' \
	    output_has qwen3-coder droverctl models
}

agent_reset() {
	kill "${agent_pids[@]}" 2>/dev/null || true
	wait "${agent_pids[@]}" || true
	rm -rf "$work/state"
	agent_backends=() agent_pids=()
}

agent_requests() {
	cat "$work/state/access.log"
}

agent_shell() {
	local home=$work/${agent_user:-$1}
	if [ ! -d "$home" ]; then
		mkdir -p "$home"/{project,tmp,.aider/caches}
		# Without this list, aider would try to download one.
		echo '{"none": {}}' \
		    >"$home/.aider/caches/model_prices_and_context_window.json"
		echo 'The word is marzipan.' >"$home/project/notes.txt"
		printf '[user]\nname = Test\nemail = test@example.org\n' \
		    >"$home/.gitconfig"
		agent_shell "$1" 'git init -q && git add . && git commit -qm 1'
	fi
	env -i -C "$home/project" HOME="$home" TMPDIR="$home/tmp" \
	    PATH="$agents/bin:/usr/bin:/bin" SHELL=/bin/bash LANG=C.UTF-8 \
	    DROVER_TEST_DIRECTORY="$work" DROVER_KEY="${agent_key:-none}" \
	    CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC=1 \
	    OPENCODE_DISABLE_AUTOUPDATE=1 OPENCODE_DISABLE_MODELS_FETCH=1 \
	    OPENCODE_DISABLE_DEFAULT_PLUGINS=1 OPENCODE_DISABLE_LSP_DOWNLOAD=1 \
	    QWEN_CODE_SYSTEM_SETTINGS_PATH="$work/qwen.json" \
	    AIDER_ANALYTICS=false AIDER_CHECK_UPDATE=false \
	    AIDER_SHOW_RELEASE_NOTES=false LITELLM_LOCAL_MODEL_COST_MAP=True \
	    npm_config_offline=true timeout -k 5 "${agent_seconds:-600}" \
	    bash -ec "$2" "$1" "${@:3}" </dev/null
}
cat >"$work/qwen.json" <<END
{"general": {"enableAutoUpdate": false},
 "privacy": {"usageStatisticsEnabled": false}}
END

# agent_recipe HEADING: print that subsection of the manual as a script, whose
# last command gets the script's arguments.  An example that follows a file name
# is written to that file.
agent_recipe() {
	local script url=http://127.0.0.1:11435
	script=$(awk -v heading=".Ss $1" '
	    /^\.S[hs] / { inside = $0 == heading }
	    !inside { next }
	    /^\.Ed/ { if (file) print "END"; example = 0 }
	    example { print; next }
	    /^\.Bd/ {
		example = 1
		if (file)
			print "install -Dm 600 /dev/stdin " file " <<\\END"
		next
	    }
	    { file = $1 == ".Pa" ? $2 : "" }
	    ' "$DROVER_SOURCE/man/drover-clients.7")
	[ -n "$script" ] || fail "drover-clients(7) has no recipe for $1"
	script=${script//qwen3-coder/${agent_model:-qwen3-coder}}
	script=${script//"$url"/${agent_url:-$url}}
	echo "$script \"\$@\""
}

agent() {
	local heading options
	case $1 in
	claude)	heading='Claude Code' options=(--allowedTools Bash -p) ;;
	codex)	heading='Codex CLI'
		options=(-c analytics.enabled=false
		    -c check_for_update_on_startup=false exec) ;;
	opencode)
		heading=OpenCode options=(run) ;;
	qwen)	heading='Qwen Code' options=(--yolo -p) ;;
	aider)	heading=aider
		options=(--yes-always --no-pretty --no-show-model-warnings
		    -m) ;;
	*)	fail "unknown agent \"$1\"" ;;
	esac
	agent_shell "$1" "$(agent_recipe "$heading")" "${options[@]}" "${@:2}"
}

# Sourced by quickstart, after tools/local-cluster.  Runs one machine, and then
# a cluster of three nodes, with simulated servers.  Each part has its own ports
# and its own temporary directory, so that it can run beside any other droverd.

# Rename the library into place, because another demo may be using it.
build_nvml()
{
	local library=build/demo/nvml.so

	[ $library -nt tools/demo/nvml.c ] && return
	mkdir -p build/demo &&
	    cc -D_GNU_SOURCE -Wall -Wextra -shared -fPIC -o "$library.$$" \
	    tools/demo/nvml.c && mv "$library.$$" $library
}

# The director writes the configurations.  It is stopped after the nodes, and
# the simulated servers exit with it.
start_director()
{
	setsid setpriv --pdeathsig TERM -- tools/demo/director "$cluster" \
	    "$bin/droverctl" </dev/null >&2 &
	companion=$!
	until [ -s "$cluster/port" ]; do
		running "$companion" || return
		sleep 0.05
	done
	read -r port <"$cluster/port"
}

# start_part PART NODE: prepare a part, whose console will open on NODE.
start_part()
{
	cluster=$(mktemp -d --tmpdir drover-demo.XXXXXX) || return
	cluster=$(realpath "$cluster")
	made_runtime=$cluster
	first=$cluster/$2/run
	export DROVER_DEMO_PART=$1 DROVER_DEMO_DIRECTORY=$cluster
	export DROVER_RUNTIME_DIRECTORY=$first
	start_director || return
	# A restart also kills orphaned Ollama runners with the same OLLAMA_HOST
	# as the server, so use a value that no real runner has.
	export OLLAMA_HOST=127.0.0.1:$port
}

stop_part()
{
	stop_cluster
	rm -rf -- "$cluster"
	nodes=()
	daemons=()
	companion=
}

servers_are_up()
{
	[ "$(control backends | grep -c ' up ')" -eq "$1" ]
}

# start_traffic SERVERS MODEL: wait for the servers, and suggest a request.
start_traffic()
{
	local request="curl localhost:$port/api/generate"

	retry "$start_limit_s" servers_are_up "$1" && : >"$cluster/ready" ||
	    return
	request+=" -d '{\"model\":\"$2\",\"prompt\":\"Hi\"}'"
	banner="Try: $request"
	cat >&2 <<-END
	While the demo runs, try these commands in another terminal:

	    $request
	    $bin/droverctl -d $first models

	END
}

open_machine_part()
{
	cat >&2 <<-END
	This is one machine, whose clients call its Ollama directly.  Soon, a
	script unloads a required model; press "a" to approve the repair, which
	can be undone.  Later, a program pushes a model off the GPU, the server
	hangs, and an operator breaks it with a setting.
	END
	start_part machine demo && start_node demo && start_traffic 1 qwen3:14b
}

open_cluster_part()
{
	cat >&2 <<-END
	This is a cluster of three nodes, whose clients use drover's routers.
	A server will hang soon; press "a" to approve its restart.  Later, a
	program pushes a model off its GPU, and an operator breaks a server.
	Another program slowly fills a GPU, which drover predicts after six
	minutes.
	END
	start_part cluster n1 && form_cluster DEMO-simulated 3 &&
	    start_traffic 5 gemma3
}

# Show the console of the first part, and exit unless the user wants the second.
show_machine_part()
{
	local key

	open_machine_part && run_console || return
	stop_part
	printf 'Press Enter to see a cluster of three nodes, or q to quit. '
	read -rsn 1 key || key=q
	echo
	[ -z "$key" ] || exit 0
}

# The caller opens the console of the last part.  --once prints only that one.
open_demo()
{
	local part=${DROVER_DEMO_PART:-}

	if [[ $part && $part != machine && $part != cluster ]]; then
		say "invalid DROVER_DEMO_PART \"$part\":" \
		    "expected machine or cluster"
		return 1
	fi
	tools/install-packages demo && build_nvml || return
	export PATH=$PWD/tools/demo:$PATH PYTHONPATH=$PWD/tests
	export PYTHONDONTWRITEBYTECODE=1
	unset DROVER_TEST_TIME_SCALE DROVER_TOKEN_FILE
	say "starting the demo; its model servers and GPUs are simulated"
	if [ -z "$part" ] && [ "$once" = no ]; then
		show_machine_part || return
	fi
	"open_${part:-cluster}_part"
}

# Sourced by quickstart, after tools/local-cluster.  Runs a cluster of three
# nodes in front of simulated servers.  Each demo has its own ports and its own
# temporary directory, so that it can run beside any other droverd.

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

open_demo()
{
	local request

	tools/install-packages demo && build_nvml &&
	    cluster=$(mktemp -d --tmpdir drover-demo.XXXXXX) || return
	cluster=$(realpath "$cluster")
	made_runtime=$cluster
	first=$cluster/n1/run
	export DROVER_DEMO_DIRECTORY=$cluster PYTHONDONTWRITEBYTECODE=1
	export PATH=$PWD/tools/demo:$PATH PYTHONPATH=$PWD/tests
	unset DROVER_TEST_TIME_SCALE DROVER_TOKEN_FILE
	say "starting the demo; its model servers and GPUs are simulated"
	start_director || return
	# A restart also kills orphaned Ollama runners with the same OLLAMA_HOST
	# as the server, so use a value that no real runner has.
	export OLLAMA_HOST=127.0.0.1:$port
	form_cluster DEMO-simulated 3 &&
	    retry "$start_limit_s" screen_has 'backends \([0-9]*\)/\1 up' &&
	    : >"$cluster/ready" || return
	request="curl localhost:$port/api/generate"
	request+=" -d '{\"model\":\"gemma3\",\"prompt\":\"Hi\"}'"
	banner="Try: $request"
	cat >&2 <<-END
	A server will hang soon; press "a" to approve its restart.  Later, a
	program pushes a model off its GPU, and an operator breaks a server.
	Another program slowly fills a GPU.  After six minutes, press "3" for
	drover's prediction, and then "g" for the graph.
	While the demo runs, try these commands in another terminal:

	    $request
	    $bin/droverctl -d $first models

	END
}

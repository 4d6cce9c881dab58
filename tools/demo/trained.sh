# Sourced by quickstart, after tools/local-cluster.  Runs three nodes, each with
# a real llama-server and a trained model, and kills a server during a response.

load_limit_s=300

# install_component NAME: print its directory, or report why it is missing.
install_component()
{
	local result

	result=$(tests/real/install "$1") || { say "$result"; return 1; }
	echo "$result"
}

# add_trained_server NODE PROGRAM MODEL: start a server and configure it.
add_trained_server()
{
	next_port
	setsid setpriv --pdeathsig KILL -- "$2" --offline --host 127.0.0.1 \
	    --port "$port" -m "$3" --alias smol -c 4096 -np 2 -t 1 --metrics \
	    </dev/null >"$cluster/$1/llama.log" 2>&1 &
	echo $! >"$cluster/$1/llama.pid"
	companion+=" $!"
	# The shell would otherwise report the kill in the middle of the text.
	disown
	echo "backends: [{name: llama, url: \"http://127.0.0.1:$port\"}]" \
	    >>"$cluster/$1/drover.conf"
	port=$((port + 1))
}

open_trained_demo()
{
	local models node request router servers

	say "installing llama-server and the model SmolLM2-135M, if necessary"
	tools/install-packages demo trained &&
	    servers=$(install_component servers) &&
	    models=$(install_component trained) &&
	    cluster=$(mktemp -d --tmpdir drover-demo.XXXXXX) || return
	cluster=$(realpath "$cluster")
	made_runtime=$cluster
	first=$cluster/n1/run
	unset DROVER_TEST_TIME_SCALE DROVER_TOKEN_FILE
	port=$((5000 + $$ % 100 * 16))
	next_port
	router=$((port++))
	for node in n1 n2 n3; do
		configure_node $node $router || return
		add_trained_server $node "$servers/bin/llama-server" \
		    "$models/smol.gguf"
	done
	say "starting three nodes, each with one llama-server"
	form_cluster DEMO-trained 3 || return
	retry "$load_limit_s" all_replicas_are_routed || {
		say "the servers did not start; the last lines of their logs:"
		tail -n 4 "$cluster"/n?/llama.log >&2
		return 1
	}
	tools/demo/failover "$cluster" $router "$bin/droverctl" || return
	request="curl localhost:$router/api/generate"
	request+=" -d '{\"model\":\"smol\",\"prompt\":\"Hi\"}'"
	banner="Try: $request"
	[ "$once" = yes ] || read -rp 'Press Enter to open the console. '
}

all_replicas_are_routed()
{
	screen_has 'backends 3/3 up' && [ "$("$bin/droverstat" -1 -d "$first" \
	    -j -t route | grep -o '"smol[":]' | wc -l)" -eq 3 ]
}

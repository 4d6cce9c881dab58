# Send the workloads of tests/load/mixed.py to a real Ollama under systemd.
# Source this file after intercept-library.sh.

# Models with the same weights would share a runner, so each differs by a byte.
add_mixed_machine() {
	local i
	cp "$tests"/../load/{chat,ledger,mixed}.py "$work/share"
	add_machine n1
	install_ollama n1
	for i in 0 1 2; do
		LC_ALL=C sed "s/<unk>/<un$i>/" "$real/tiny.gguf" \
		    >"$work/share/m$i.gguf"
		put n1 /srv/Modelfile "FROM /srv/share/m$i.gguf" \
		    'PARAMETER num_thread 1'
		on n1 ollama create "m$i" -f /srv/Modelfile \
		    >"$work/create.out" 2>&1
	done
}

# Each block of ten seeds has its own number of loaded models and of slots.
set_limits() {
	local block=$(($1 / 10 % 4)) models=(1 1 2 3)
	[ "$block" != "${current_block-}" ] || return 0
	current_block=$block
	set_ollama "Environment=OLLAMA_MAX_LOADED_MODELS=${models[block]}" \
	    "Environment=OLLAMA_NUM_PARALLEL=$((1 + block % 2 * 2))"
}

# run_workload PATH SEED PORT SECONDS
run_workload() {
	on n1 python3 -B /srv/share/mixed.py run "${@:2}" >"$work/$1-$2.json"
}

# matches_direct PATH SEED PORT
matches_direct() {
	run_workload "$@" 45 || return
	printf '%s, ' "$1"
	python3 -B "$work/share/mixed.py" compare "$work"/{direct,"$1"}-"$2".json
}

# compare_workloads SEED...: run each directly, routed and intercepted.
compare_workloads() {
	local seed failed=()
	add_mixed_machine
	for seed; do
		set_limits "$seed"
		# Many of these runs stall, which is reported but is no failure.
		run_workload direct "$seed" 11434 8
	done
	install_drover n1
	await 'the models' has n1 models '.models | length == 4'
	intercept
	for seed; do
		set_limits "$seed"
		await 'interception' is_routed
		await 'the backend' backend_is n1 ollama '.state == "up"'
		matches_direct routed "$seed" 11435 || failed+=("$seed")
		matches_direct intercepted "$seed" 11434 || failed+=("$seed")
	done
	[ ${#failed[@]} -eq 0 ] ||
	    fail "clients got less than directly with the seeds ${failed[*]}"
}

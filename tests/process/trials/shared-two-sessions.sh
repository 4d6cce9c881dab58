#!/bin/bash
# Two sessions of Claude Code with the same instructions start together on two
# llama-servers.  Users report balancers that leave one server idle, or that
# move a session between turns and lose its prompt cache.  Directly, each
# session is given a server of its own.
# Source: github.com/open-webui/open-webui, issues 1081 and 8930;
# github.com/BerriAI/litellm, issue 38078; github.com/agentgateway/agentgateway,
# issue 2572; github.com/thushan/olla, issue 166.
# Right outcome: both sessions run their tool calls, and finish at most 25%
# plus 5 s later than directly.  Each server processes at least a quarter
# of the prompt tokens, and together they process at most a fifth more than
# directly.  No server is blamed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

start_servers() {
	agent_server llama-server 8080 --metrics -t 1
	agent_server llama-server 8081 --metrics -t 1
}

# processed PORT: Print the number of prompt tokens that were not cached.
processed() {
	curl -fsS "http://127.0.0.1:$1/metrics" |
	    awk '$1 == "llamacpp:prompt_tokens_total" { printf "%d\n", $2 }'
}

# session NAME URL SUBJECT
session() {
	local task
	task=$(seq -s ' ' -f "The $3 must pass test %g before the release." 550)
	agent_seconds=70 run_agent "$1" claude "$2" \
	    "$task What do the notes say?" --tools Bash --system-prompt "$rules"
}

# run_sessions NAME URL URL: Set $elapsed, and $first and $second to the prompt
# tokens that the servers have processed.
run_sessions() {
	local pids since
	since=$(now_ms)
	session "parser-$1" "$2" parser &
	pids=($!)
	session "linker-$1" "$3" linker &
	pids+=($!)
	wait "${pids[@]}"
	elapsed=$(($(now_ms) - since))
	first=$(processed 8080)
	second=$(processed 8081)
	show_agent "parser-$1"
	show_agent "linker-$1"
	echo "== $1: $elapsed ms; $first and $second prompt tokens"
}

rules=$(seq -s ' ' -f 'Rule %g applies to every file in the project.' 300)
start_servers
run_sessions direct http://127.0.0.1:8080 http://127.0.0.1:8081
direct_elapsed=$elapsed direct_total=$((first + second))
for name in parser linker; do
	grep -q "$intact" "$work/$name-direct.out" ||
	    fail 'a session failed directly'
done
agent_reset
start_servers
# shellcheck disable=SC2119
agent_node
await 'both servers' output_has llama-server-8080 droverctl models
await 'both servers' output_has llama-server-8081 droverctl models
run_sessions drover "$router" "$router"
total=$((first + second))
show_requests
show trace "$(last_id '.path == "/v1/messages"')"
show route qwen3-coder
for name in parser linker; do
	expect "the $name session completes" \
	    grep -q "$intact" "$work/$name-drover.out"
done
expect 'the sessions are not delayed' \
    test "$elapsed" -le $((direct_elapsed * 5 / 4 + 5000))
expect 'both servers are used' \
    test $((4 * (first < second ? first : second))) -ge "$total"
expect 'no prompt cache is lost' test "$total" -le $((direct_total * 6 / 5))
expect 'no server is blamed' server_not_blamed
conclude

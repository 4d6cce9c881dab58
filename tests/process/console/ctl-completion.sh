#!/bin/bash
# Check the candidates of shell completion, and then press Tab in the real bash,
# zsh and fish.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/ctl-library.sh"
. "$tests/lib/console-library.sh"

# offers WORDS PROGRAM WORD...: require exactly these candidates, in any order.
offers() {
	local found
	found=$("$ctl" --complete "${@:2}" 2>&1 | cut -f1 | sort | paste -sd ' ')
	[ "$found" = "$1" ] || fail "${*:2}: $found"
}
offers '--openmetrics' droverstat --open
offers 'gpu' droverstat -S g
offers 'node,device' droverstat -t node,dev
offers 'node.name,node.psi_io_full' droverstat -c node.name,node.psi_io_f
offers ':file' droverstat -i some.i
offers '' droverstat --nothing-like-this
offers 'cpu_busy' drovergraph cpu_bu
offers 'join' droverd j
offers 'status' droverctl -j help stat
offers 'history' droverctl help hi
offers '' droverctl models no
offers 'confirm get reload rollback set unset' droverctl config ''
offers 'reload rollback' droverctl -j config r
offers 'put remove revoke token' droverctl help account ''
offers '--overwrite' droverctl backup --o
offers '' droverctl nodes --o
offers '--node' droverctl -t 3 models --n
offers '--reason --replace --request' droverctl drain n1 --re
# An option's argument is not mistaken for the verb that follows it.
offers 'model models' droverctl -d nodes mod
offers 'operator' droverctl account put ann o
offers 'maintenance' droverctl hold --kind m
offers 'node.name' droverctl config get node.n
offers 'checks.interval' droverctl config set checks.i
offers '' droverctl config set node.n
# Without a daemon, there are neither names nor errors.
offers '' droverctl drain ''
for program in drover droverd drovergraph droverstat; do
	offers "$("$bin/$program" --help | grep -o -e '--[a-z][a-z-]*[a-z]' |
	    sort -u | paste -sd ' ')" "$program" --
done

start_server
answer api/v1/nodes 200 '{"nodes":[{"name":"n1"},{"name":"n2"}]}'
answer api/v1/backends 200 '{"backends":[{"node":"n1","name":"ollama"},
{"node":"n2","name":"ollama","state":"up"}]}'
answer api/v1/models 200 '{"models":[{"name":"llama3:8b"},{"name":"llama3:8b"},
{"name":"odd;$(x) y"},{"name":"llama\u001b[2J"}]}'
answer api/v1/plans 200 '{"plans":[{"id":49}]}'
offers 'n1/ollama n2/ollama' droverctl restart ''
offers '' droverctl restart n1/ollama ''
offers 'llama3:8b' droverctl load -r why n1/ollama l
offers 'n2 n2/ollama' droverctl model pull llama3 n1 n2
offers 'P49 release' droverctl plan ''
offers '49' droverctl approve 4
offers 'n1 n2' drovergraph -n ''
offers '' drovergraph -d "$work" -n ''
offers '' drovergraph --directory="$work" --node=

# expands TYPED RESULT: press Tab, and have the shell print the last word.
expands() {
	rm -f "$work/words"
	keys -l "$1"
	keys Tab C-e ' >words' C-a "printf '%s\n' " Enter
	# The shell may write one line at a time.
	(await_within 30 "$shell to print $2" is_last_word "$2") ||
	    fail "$shell: $1: $(cat "$work/words")"
}
is_last_word() {
	[ "$(tail -n 1 "$work/words")" = "$1" ]
}
scripts=$DROVER_BUILD/console/ctl/completions
export HOME=$work PATH=$bin:$PATH
unset XDG_CONFIG_HOME XDG_DATA_HOME DROVER_RUNTIME_DIRECTORY
cd "$work" || fail "no $work"
touch 'some file'
# Without this directory, fish would index all manual pages.
mkdir -p .local/share/fish/generated_completions
for shell in bash zsh fish; do
	command -v $shell >/dev/null || skip "$shell is not installed"
	case $shell in
	bash)	flags=--norc
		setup=". '$scripts/droverctl'; . '$scripts/drovergraph'" ;;
	zsh)	flags=-f
		setup="bindkey -e; fpath+='$scripts'; autoload compinit; compinit -uD" ;;
	fish)	flags=
		setup="set -p fish_complete_path '$scripts'"
		setup+="; set fish_autosuggestion_enabled 0" ;;
	esac
	if [ $shell = bash ]; then
		mux new-session -d -x 160 -y 50 "$shell $flags"
	else
		mux new-window "$shell $flags"
	fi
	keys "$setup; touch $shell.ready" Enter
	await "$shell to start" test -e $shell.ready
	expands 'droverctl undr' undrain
	expands 'droverctl incident report some' 'some file'
	expands 'droverctl doctor --file=some' '--file=some file'
	expands 'droverctl hold --kind=m' --kind=maintenance
	expands 'droverctl -d ~/run restart n2' n2/ollama
	expands 'droverctl --directory=run approve ' P49
	expands "droverctl -d run load -r 'a b' n1/ollama llama3:" llama3:8b
	expands 'droverctl -d run key put a --models x:1,l' x:1,llama3:8b
	expands 'droverctl -d run route od' 'odd;$(x) y'
	expands 'drovergraph --gl' --glyphs
done

#!/bin/bash
# tests/once repeats a check unless it has passed for exactly the same inputs.
. "$(dirname "$0")/../lib/library.sh"
export XDG_CACHE_HOME=$work/cache
unset DROVER_TEST_RERUN
cd "$work" || exit
mkdir seeds
echo one >seeds/a
echo 1.0 >version
watch=()

# expect STATUS SCRIPT [NAME]: 77 means that the script was not run.
expect() {
	local status=0
	"$DROVER_SOURCE/tests/once" -i 'cat version' -f seeds "${watch[@]}" \
	    "${3:-check}" sh -c "$2" >once.log 2>&1 || status=$?
	[ $status -eq "$1" ] ||
	    fail "line ${BASH_LINENO[0]}: exit status $status, expected $1"
}

# Neither a failure nor a skip counts as a pass.
expect 3 'exit 3'
expect 77 'exit 77'
expect 0 true
expect 77 'exit 3'
grep -q '^NOT RUN: passed on .* for the same inputs' once.log ||
    fail "the log does not say that the check was left out"

# A change to any kind of input repeats the check.
expect 3 'exit 3' another-check
echo two >seeds/b
expect 0 true
echo 1.1 >version
expect 0 true

# A failed rerun withdraws the earlier pass.
DROVER_TEST_RERUN=yes expect 3 'exit 3'
expect 0 true

# A pass expires after a week.
touch -d '8 days ago' cache/drover-tests/passed/*
expect 0 true

# If an input changes during the check, neither version is cached as a pass.
echo 2.0 >version
expect 0 'echo 2.1 >version'
expect 3 'exit 3'
echo 2.0 >version
expect 3 'exit 3'

# Inputs that cannot be read are an error, not an empty input.
rm version
expect 1 true

# A check of released files is left out even if the cache is empty.
echo 3.0 >version
mkdir tests packaging
touch packaging/unit program
git init -q
git add packaging program
git -c user.name=test -c user.email=test@example.org commit -qm release
git rev-parse HEAD >tests/releases
watch=(-c packaging)
echo changed >program
expect 77 'exit 3'
grep -q '^NOT RUN: .* since the last release' once.log ||
    fail "the log does not say why the check was left out"
DROVER_TEST_RERUN=yes expect 3 'exit 3'
touch packaging/new
expect 3 'exit 3'
rm packaging/new
echo changed >packaging/unit
expect 3 'exit 3'
git checkout -q packaging
echo 0123456789 >tests/releases
expect 3 'exit 3'

#!/bin/bash
# quickstart --demo-trained: a real server is killed, another one completes the
# response, and nothing is left behind.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
real_install
trained_install

# Give quickstart the programs under test, so that it does not build any.
tree="$work/a tree"
mkdir -p "$tree/build" "$work/tmp"
cp -r "$DROVER_SOURCE/quickstart" "$DROVER_SOURCE/tools" "$tree"
ln -s "$DROVER_SOURCE/tests" "$tree/tests"
ln -s "$bin/.." "$tree/build/release"
echo '#!/bin/sh' >"$tree/tools/build"

TMPDIR=$work/tmp XDG_STATE_HOME=$work XDG_CONFIG_HOME=$work \
    "$tree/quickstart" --demo-trained --once >"$work/demo.log" 2>&1 ||
    fail "the demo failed"
for text in '\[n./llama killed\].' 'Another server completed' '3 nodes'; do
	grep -q "$text" "$work/demo.log" || fail "the output lacks $text"
done
cat "$work/demo.log"
rmdir "$work/tmp" || fail "files were left behind"
await "all processes to exit" eval \
    '! grep -qszxF "TMPDIR=$work/tmp" /proc/[0-9]*/environ'

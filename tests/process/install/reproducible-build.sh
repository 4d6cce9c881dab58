#!/bin/bash
# The same sources build to identical files in different directories.
. "$(dirname "$0")/../lib/library.sh"

# The first build compiles through an empty ccache, and the second without one.
export CCACHE_DIR=$work/ccache
for place in one a/second/place; do
	[ $place = one ] || export CCACHE_DISABLE=1
	mkdir -p "$work/$place"
	(cd "$DROVER_SOURCE" && tests/lint/files | tar -cf - -T -) |
	    tar -xf - -C "$work/$place"
	"$work/$place/tools/build" release 2>"$work/build.log" ||
	    fail "the build in $place: exit $?"
	DESTDIR=$work/$place/root cmake --install \
	    "$work/$place/build/release" >/dev/null ||
	    fail "cmake --install: exit $?"
done
[ -n "$(find "$work/one/root" -type f -perm /111)" ] ||
    fail "no program was installed"
diff -r "$work/one/root" "$work/a/second/place/root" ||
    fail "two builds of the same sources differ"

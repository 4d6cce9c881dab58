#!/bin/bash
# cmake/compile shares objects between checkouts and presets, and -Werror still
# holds for an object that a build without it has cached.
. "$(dirname "$0")/../lib/library.sh"
command -v ccache >/dev/null || skip "ccache is not installed"
unset "${!CCACHE_@}"
export CCACHE_DIR=$work/ccache

# compile TREE PRESET FILE [OPTION...]
compile() {
	mkdir -p "$work/$1/build/$2"
	echo 'int clean(void) { return 0; }' >"$work/$1/clean.c"
	echo 'int warned(void) { int unused; return 0; }' >"$work/$1/warned.c"
	(cd "$work/$1/build/$2" && "$DROVER_SOURCE/cmake/compile" "$work/$1" GNU \
	    cc -g -Wall "${@:4}" -c "$work/$1/$3.c" -o "$3.o") \
	    2>"$work/compiler.log"
}

misses() {
	ccache --print-stats | sed -n 's/^cache_miss\t//p'
}

compile one release clean
compile other/tree test clean -Werror
[ "$(misses)" -eq 1 ] || fail "the same file was compiled $(misses) times"

compile one release warned
grep -q unused "$work/compiler.log" || fail "the warning was lost"
! compile one test warned -Werror || fail "a cached object hid a warning"

CCACHE_DIR=/proc/none compile one other clean ||
    fail "a cache that cannot be written stops the build"
[ -s "$work/one/build/other/clean.o" ] || fail "no object without a cache"

# The build of a release takes objects from the cache, but must not store its
# unoptimized ones there.
quickly() {
	CCACHE_READONLY=1 CCACHE_PREFIX=$tests/helpers/compile-quickly \
	    compile "$@"
}
compile one test clean -O2
quickly old release clean -O2
cmp "$work/one/build/test/clean.o" "$work/old/build/release/clean.o" ||
    fail "a release was not given the cached object"
quickly old release clean -O1
compile one test clean -O1
! cmp -s "$work/one/build/test/clean.o" "$work/old/build/release/clean.o" ||
    fail "an unoptimized object was cached"

# Helpers for the tests that follow docs/getting-started.md.  They read the tree
# that $DROVER_SOURCE names.

# guide_step NUMBER RECEIVER TOKEN: print the commands of a numbered step.  The
# tests run them as root, on machines that have no sudo, and supply what the
# installer asks for.
guide_step() {
	awk -v n="$1" '/^#/ { step = 0 } /^\*\*[0-9]/ { step = substr($1, 3) + 0 }
	    step == n && sub(/^    /, "")' \
	    "$DROVER_SOURCE/docs/getting-started.md" |
	    sed "s|^sudo ||
	    s|.*--join - --webhook - .*|printf '%s\\\\n' '$3' '$2/drover' \\| &|; t
	    s|.*--webhook - .*|echo '$2/drover' \\| &|"
}

# make_clone DIRECTORY TARBALL: create a tree for "quickstart --install".  Its
# tools/package compiles nothing: it prints the name of a copy of the tarball,
# and adds a line to the file "builds".
make_clone() {
	mkdir -p "$1"/{build/packages,cmake,console,daemon,examples,include} \
	    "$1"/{docs,lib,man,shm,store,text}
	touch "$1"/{README.md,docs/benchmarks.md}
	cp -r "$DROVER_SOURCE"/{CMakeLists.txt,packaging,quickstart,tools} "$1"
	cp "$2" "$1/build/packages"
	printf '%s\n' '#!/bin/sh' 'echo "$*" >>builds' \
	    "echo \"\$PWD/build/packages/${2##*/}\"" >"$1/tools/package"
}

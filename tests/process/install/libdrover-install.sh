#!/bin/sh
# Use libdrover as a third party would: install it, find it with pkg-config,
# compile with -Werror, and link with both the shared and the static library.
set -eu
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cmake --install "$DROVER_BUILD" --prefix "$scratch/at first" >/dev/null
mv "$scratch/at first" "$scratch/installed"
PKG_CONFIG_PATH=$(dirname "$(find "$scratch/installed" -name libdrover.pc)")
export PKG_CONFIG_PATH

# expect PROGRAM: the program must run and report the missing segment.
expect() {
	if "$1" "$scratch/none" 2>"$scratch/said"; then
		echo "$1: no error without a segment"
		exit 1
	fi
	grep -q "^$scratch/none/core.seg: No such file" "$scratch/said" || {
		cat "$scratch/said"
		exit 1
	}
}

# compile SOURCE PROGRAM FLAGS...
compile() {
	source=$DROVER_SOURCE/$1
	shift
	cc -std=c11 -Wall -Wextra -Werror "$source" -o "$@"
}

# The output of pkg-config must be split into words.
# shellcheck disable=SC2046
compile examples/nodes.c "$scratch/shared" \
	$(pkg-config --cflags --libs libdrover)
LD_LIBRARY_PATH=$(pkg-config --variable=libdir libdrover) \
	expect "$scratch/shared"
# shellcheck disable=SC2046
compile examples/nodes.c "$scratch/static" $(pkg-config --cflags libdrover) \
	"$(pkg-config --variable=libdir libdrover)/libdrover.a" -lm
expect "$scratch/static"
# shellcheck disable=SC2046
compile tests/process/helpers/libdrover-tables.c "$scratch/tables" \
	$(pkg-config --cflags libdrover)
"$scratch/tables"

# shellcheck disable=SC2046
clang++ -std=c++11 -Wall -Wextra -Werror \
	"$DROVER_SOURCE/tests/process/helpers/libdrover.cc" -o "$scratch/plus" \
	$(pkg-config --cflags libdrover) \
	"$(pkg-config --variable=libdir libdrover)/libdrover.a" -lm
expect "$scratch/plus"

#!/bin/bash
# Install into a DESTDIR.  Check that all files are present, and that drover
# runs from there with the installed library and programs.
. "$(dirname "$0")/../lib/library.sh"

destination=$work/destination
DESTDIR=$destination cmake --install "$DROVER_BUILD" >"$work/install.log" ||
    fail "cmake --install: exit $?"
prefix=$destination$(sed -n 's/^CMAKE_INSTALL_PREFIX:[A-Z]*=//p' \
    "$DROVER_BUILD/CMakeCache.txt")

# Each pattern must match a file under the prefix.
for pattern in bin/drover bin/droverctl bin/droverstat sbin/droverd \
    'libexec/drover/drover*core*' 'libexec/drover/drover*gpu*' \
    libexec/drover/drover-rrd \
    'lib/**/libdrover.so.[0-9]*' 'lib/**/libdrover.a' \
    'lib/**/pkgconfig/*drover.pc' include/drover/segment.h \
    include/drover/tables/node.def \
    'lib/systemd/system/droverd*.service' \
    libexec/drover/drover-capture lib/systemd/system/drover-capture.socket \
    lib/systemd/system/drover-capture@.service \
    share/drover/prometheus-rules.yaml share/drover/grafana-dashboard.json \
    share/drover/CHANGELOG.md share/drover/benchmarks.md \
    share/bash-completion/completions/droverctl 'share/zsh/*/_droverctl' \
    share/fish/vendor_completions.d/droverctl.fish \
    'lib/sysusers.d/drover.conf' 'lib/tmpfiles.d/drover.conf'; do
	shopt -s globstar nullglob
	found=("$prefix"/$pattern)
	[ ${#found[@]} -gt 0 ] && [ -e "${found[0]}" ] ||
	    fail "not installed: $pattern"
done

# Every manual page is installed, including the generated ones.
for page in "$DROVER_SOURCE"/man/*.[1-8] "$DROVER_SOURCE"/man/*.[1-8].in; do
	page=$(basename "${page%.in}")
	[ -f "$prefix/share/man/man${page##*.}/$page" ] ||
	    fail "not installed: $page"
done

# No installed file refers to the build or source tree.
named=$(grep -rlF -e "$DROVER_BUILD" -e "$DROVER_SOURCE/" "$prefix" || :)
[ -z "$named" ] || fail "installed files contain the build path: $named"

# The unit follows a prefix that is given only at installation.
prefix="$work/other prefix"
cmake --install "$DROVER_BUILD" --prefix "$prefix" >"$work/install.log" ||
    fail "cmake --install --prefix: exit $?"
grep -qxF "ExecStart=\"$prefix/sbin/droverd\" --service" \
    "$prefix/lib/systemd/system/droverd.service" ||
    fail "the unit does not start the installed droverd"

export DROVER_RUNTIME_DIRECTORY=$work/runtime
start droverd "$prefix/sbin/droverd" -r "$work/runtime" -s "$work/state"
daemon=$last
await "droverstat reads the node" output_has "$(hostname | cut -c1-8)" \
    "$prefix/bin/droverstat" -j
"$prefix/bin/drover" --once >"$work/screen" </dev/null ||
    fail "drover --once: exit $?"
grep -q "$(hostname)" "$work/screen" ||
    fail "the screen does not name this node: $(cat "$work/screen")"
kill -TERM "$daemon"
await "droverd exits" gone "$daemon"

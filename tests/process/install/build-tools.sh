#!/bin/bash
# tools/build keeps its build directory, and tools/package loses no packages in
# a temporary system.  The compilers and the container engine are mocks.
. "$(dirname "$0")/../lib/library.sh"

tree=$work/tree
mkdir -p "$tree/packaging/portable" "$work"/{path,empty,sysroot}
cp -r "$DROVER_SOURCE/tools" "$tree"
ln -s tree "$work/link"

# mock FILE COMMAND
mock() {
	printf '#!/bin/bash\n%s\n' "$2" >"$1"
	chmod +x "$1"
}

cat >"$tree/CMakeLists.txt" <<'END'
cmake_minimum_required(VERSION 3.22)
project(empty NONE)
END
cat >"$tree/CMakePresets.json" <<'END'
{"version": 3, "buildPresets": [{"name": "one", "configurePreset": "one"}],
 "configurePresets": [{"name": "one", "generator": "Ninja",
  "binaryDir": "${sourceDir}/build/one"}]}
END
"$work/link/tools/build" one
touch "$tree/build/one/object"
"$work/link/tools/build" one
[ -e "$tree/build/one/object" ] || fail "a symbolic link causes a full rebuild"
cp -a "$tree" "$work/copy"
"$work/copy/tools/build" one
[ ! -e "$work/copy/build/one/object" ] || fail "a copy uses the old directory"

# A long build shows its progress, and a failure is not lost in the pipe.
cat >>"$work/copy/CMakeLists.txt" <<'END'
foreach(step RANGE 1 120)
	add_custom_target(step${step} ALL true)
endforeach()
END
"$work/copy/tools/build" one 2>"$work/progress.log"
[ "$(grep -c '^ *[0-9]*0% after' "$work/progress.log")" -eq 10 ] ||
    fail "the build does not report each tenth of its progress"
echo 'add_custom_target(broken ALL false)' >>"$work/copy/CMakeLists.txt"
! "$work/copy/tools/build" one 2>"$work/failure.log" ||
    fail "a failed build succeeds"

sed -i "s|/etc/os-release|$work/os-release|" "$tree/tools/package"
touch "$work/sysroot/inputs"
mock "$tree/tools/install-packages" :
mock "$tree/packaging/portable/sysroot" "echo $work/sysroot"
mock "$work/path/dpkg" 'echo amd64'
mock "$work/path/cmake" 'mkdir -p build/deb-amd64'
mock "$work/path/cpack" 'mkdir "${2%/*}/packages"; touch "$_/drover.deb"'
mock "$work/path/podman" "[ \$1 = run ] || exit 0
    printf '%s\n' \"\$@\" >$work/arguments
    cat >/dev/null; tar -c -C $work/empty ."
export PATH=$work/path:$PATH XDG_CACHE_HOME=$work DEBFULLNAME='Ann Lee' \
    DEBEMAIL=ann@example.org DROVER_DEBIAN_MIRROR=file:/mirror

# tools/private-root brings back only the files in build/packages.
printf '%s\n' ID=debian VERSION_CODENAME=bookworm >"$work/os-release"
package=$("$tree/tools/package" deb amd64)
[[ -e $package && $package = "$tree/build/packages/drover.deb" ]] ||
    fail "the package is $package"

echo ID=ubuntu >"$work/os-release"
"$tree/tools/package" deb amd64
for name in DEBFULLNAME DEBEMAIL DROVER_DEBIAN_MIRROR; do
	grep -qxF -- "--env=$name=${!name}" "$work/arguments" ||
	    fail "the temporary system lacks $name"
done

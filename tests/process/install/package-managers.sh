#!/bin/bash
# install-packages installs only what is missing, announces it first, and
# installs nothing if the distribution lacks a library.  The package managers
# are mocks; the tests bare-root* use the real apt.
. "$(dirname "$0")/../lib/library.sh"

export state=$work/state
mkdir "$work/tree" "$work/common"
cp -r "$DROVER_SOURCE/tools" "$work/tree"
cat >"$work/tree/tools/packages" <<'END'
build	libone-dev	pc:one dnf:one-devel pacman:one
build	libtwo-dev	pc:two >=1.9 <=1.10 dnf:two-devel pacman:two
build	cache	or:cache extra
test	viewer	for:console for:bench-*
test	rare
END
for program in cat cut dirname env grep id mkdir sed sort tail touch wc; do
	ln -s "$(command -v $program)" "$work/common"
done

# mock DIRECTORY PROGRAM: write a script from standard input.  The files in
# $state/offered and $state/installed contain the versions of the packages.
mock() {
	mkdir -p "$work/$1"
	{ printf '#!/bin/bash\nname=${*: -1}\n'; cat; } >"$work/$1/$2"
	chmod +x "$work/$1/$2"
}
mock common sudo <<<'[ "$name" = true ] || exec "${@:3}"'
mock common pkg-config <<<'cat "$state/modules/$name"'
mock common unpack <<'END'
grep -q "^Installing with.* $name" "$state/output" || exit
for word; do
	[ ! -e "$state/offered/$word" ] ||
	    cat "$state/offered/$word" >"$state/installed/$word"
done
END
mock dnf rpm <<'END'
cat "$state/installed/$name" || { echo "no package provides $name"; exit 1; }
END
mock dnf dnf <<'END'
[[ $* = *skip_if_unavailable=True* ]] || exit 1
case " $* " in
*" repoquery "*)	cat "$state/offered/$name" || : ;;
*" install "*)		unpack "$@" ;;
esac
END
mock pacman pacman <<'END'
case $1 in
-Q)	version=$(cat "$state/installed/$name") && echo "$name $version-1" ;;
-Si)	version=$(cat "$state/offered/$name") &&
	    echo "Version         : 2:$version-1" ;;
-S)	unpack "$@" ;;
*)	exit 1 ;;
esac
END

# begin [PACKAGE=VERSION...]: reset to a system that has only the library "one".
begin() {
	local offer

	rm -rf "$state"
	mkdir -p "$state"/{modules,offered,installed}
	echo 3.0 >"$state/modules/one"
	for offer; do
		echo "${offer#*=}" >"$state/offered/${offer%=*}"
	done
}

# expect STATUS SET [INSTALLED-PACKAGE...]
expect() {
	local status=0 installed

	PATH=$work/$manager:$work/common "$work/tree/tools/install-packages" \
	    ${chosen+-f "$chosen"} "$2" >"$state/output" 2>&1 </dev/null || status=$?
	installed=$(find "$state/installed" -type f -printf '%f\n' | sort | xargs)
	[[ $status = "$1" && $installed = "${*:3}" ]] ||
	    fail "$manager: exit $status with \"$installed\" installed," \
	    "expected $1 with \"${*:3}\": $(cat "$state/output")"
}

for manager in dnf pacman; do
	one=one two=two
	[ $manager = pacman ] || one=one-devel two=two-devel
	begin bash=5 $one=3.0 $two=1.10 cache=4
	expect 0 build cache $two
	begin bash=5 $two=1.9
	expect 0 build $two
	for version in 1.8.9 1.11; do
		begin bash=5 $two=$version cache=4
		expect 69 build
		grep -q "$two >= 1.9 and <= 1.10" "$state/output" ||
		    fail "the library is not named: $(cat "$state/output")"
	done
	# Missing package lists do not prove that a library is unavailable.
	begin
	expect 1 build
	begin bash=5 viewer=1
	expect 0 test viewer
	grep -q 'lacks rare' "$state/output" || fail "rare is not reported"
	# Only the chosen tests get their packages.
	for tags in '' 'unit process-console'; do
		begin bash=5 viewer=1 rare=1
		chosen=$tags expect 0 test rare
	done
	for tags in 'unit console' bench-router; do
		begin bash=5 viewer=1 rare=1
		chosen=$tags expect 0 test rare viewer
	done
done

manager=none
begin
expect 69 build
echo 1.9.2 >"$state/modules/two"
expect 0 build

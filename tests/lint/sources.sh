#!/bin/bash
# Check that every header compiles alone and has an include guard, that no layer
# or module includes a higher one, and that struct tags are unique.
set -u
failures=0
: "${CC:=cc}"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

breach()
{
	echo "$1"
	failures=$((failures + 1))
}

# Set $floor to the layer of a file.  The order follows the top CMakeLists.txt.
floor_of()
{
	case $1 in
	include/*|lib/*)
			floor=0 ;;
	shm/*|text/*)	floor=1 ;;
	daemon/config/*|daemon/rules/*|daemon/detect/*|daemon/tls/*|store/*)
			floor=2 ;;
	daemon/http/*|daemon/jwt/*|daemon/schedule/*|daemon/backend/*)
			floor=2 ;;
	daemon/errors/*|daemon/net/*|daemon/replica/*|daemon/serverlog/*)
			floor=2 ;;
	daemon/collect/*|daemon/process/*|daemon/api/*|daemon/capacity/*)
			floor=3 ;;
	daemon/protocol/*)
			floor=3 ;;
	daemon/*|console/*)
			floor=4 ;;
	*)		floor=9 ;;
	esac
}

# The modules of the large directories, lowest first.  Files directly in such a
# directory rank above all its modules.  Modules that are joined by commas have the same
# rank, and must not include each other.
modules="\
daemon/core publish replicas sample state serving faults heal optimize \
notify cluster
daemon/router translate catalog auth engine upstream \
proxy,cache,batch,transfer handlers report
console/ui draw data status state view input"

# Succeed if the second file is in a higher module than the first, or in another
# module of the same rank.
is_higher_module()
{
	local folder names group name rank=0 from=99 to=99 from_name='' to_name=''

	while read -r folder names; do
		[[ $1 == "$folder"/* && $2 == "$folder"/* ]] || continue
		for group in $names; do
			rank=$((rank + 1))
			for name in ${group//,/ }; do
				[[ $1 == "$folder/$name"/* ]] &&
				    from=$rank from_name=$name
				[[ $2 == "$folder/$name"/* ]] &&
				    to=$rank to_name=$name
			done
		done
	done <<<"$modules"
	[ $to -ge $from ] && [ "$to_name" != "$from_name" ]
}

# Succeed if the second file is a header that the first one must not use.  Only
# the router schedules requests, whose parsers yield the scheduler's types.  The
# learned predictors have one entry point.
is_private()
{
	[[ $1 != tests/* ]] || return 1
	case $2 in
	daemon/schedule/*)
		[[ $1 != daemon/schedule/* && $1 != daemon/router/* &&
		    $1 != daemon/protocol/* ]] ;;
	daemon/detect/predict/learned/*)
		[[ ${1%/*} != "${2%/*}" && ${2##*/} != predictor.h ]] ;;
	*)	false ;;
	esac
}

tests/lint/files '*.h' | xargs grep -L '^#ifndef DROVER_[A-Z0-9_]*_H$' \
    >"$scratch/unguarded"
while read -r header; do
	breach "$header: missing include guard DROVER_..._H"
done <"$scratch/unguarded"

# shellcheck disable=SC2046 # Split the output of pkg-config into words.
tests/lint/files '*.h' | xargs -n 16 -P "$(nproc)" "$CC" -std=c11 \
    -D_GNU_SOURCE -DDROVER_OWN_SOURCE -I. -Iinclude -Idaemon -Ishm -Itests \
    -Iconsole/ui -Iconsole/ctl -Iconsole/client/request \
    -Iconsole/stat -Itext \
    -I/usr/share/include/llhttp -I"$DROVER_BUILD/generated" \
    $(pkg-config --cflags ncursesw libuv yaml-0.1 jansson cunit) \
    -fsyntax-only -x c >"$scratch/alone" 2>&1 ||
    breach "a header does not compile on its own:
$(grep -E 'error|from' "$scratch/alone" | head -n 20)"

while IFS=: read -r file _ included; do
	for base in . daemon console/ui "${file%/*}"; do
		target=$base/$included
		[ -f "$target" ] || continue
		[[ $target != *..* ]] || target=$(realpath --relative-to=. "$target")
		target=${target#./}
		floor_of "$target"
		target_floor=$floor
		floor_of "$file"
		[ "$target_floor" -le "$floor" ] ||
		    breach "$file: includes $target from a higher layer"
		! is_private "$file" "$target" ||
		    breach "$file: includes $target, which is private"
		! is_higher_module "$file" "$target" ||
		    breach "$file: includes $target from a non-lower module"
		break
	done
done < <(tests/lint/files '*.c' '*.h' | xargs grep -no '^#include "[^"]*"' |
    sed 's/#include "\(.*\)"/\1/')

while read -r tag; do
	breach "struct $tag is defined more than once"
done < <(tests/lint/files '*.c' '*.h' | grep -v '^tests/' |
    xargs grep -ohE 'struct [a-z0-9_]+ \{' | sort | uniq -d | cut -d' ' -f2)

while read -r file; do
	breach "$file: uses a member of struct raft; see daemon/raft/engine.h"
done < <(tests/lint/files 'daemon/raft/*.[ch]' | grep -v /engine.c |
    xargs grep -lP '\braft(->|\.(?!(h|md)\b))\w')
echo "$failures violations"
[ $failures -eq 0 ]

# What the tests share that rooms are pure: what a room calls and keeps can be
# seen in its library.

fail() {
	echo "FAIL: $*"
	exit 1
}

# look_at ROOM
look_at() {
	room=$1
	library=$DROVER_BUILD/daemon/$room/libdrover-$room.a
	sources=daemon/$room
	[ -f "$library" ] || fail "no $library"
}

# calls_only EXPRESSION: what no object of the library defines is called from
# outside; $called has it.
calls_only() {
	local strange
	called=$(nm "$library" | awk '
		NF == 2 && $1 == "U"	{ wanted[$2] }
		NF == 3			{ defined[$3] }
		END {
			for (name in wanted)
				if (!(name in defined))
					print name
		}')
	[ -n "$called" ] || fail "nm shows nothing"
	strange=$(echo "$called" | grep -vxE "$1")
	[ -z "$strange" ] || fail "$room calls: $strange"
}

# Nothing is kept between two calls but in what the caller owns.  A sanitizer
# has variables of its own.
keeps_nothing() {
	local kept
	kept=$(size -A "$library" | awk '
		$1 ~ /^\.(data|bss)$/	{ sum += $2 }
		END			{ print sum + 0 }')
	[ "$kept" -eq 0 ] || echo "$called" | grep -q '^__asan' ||
	    fail "$kept bytes of variables in the library"
}

# has_no EXPRESSION FILE...: no such word in these files.
has_no() {
	local found
	found=$(grep -nwE "$@" 2>&1)
	[ -z "$found" ] || fail "not for $room: $found"
}

passed() {
	echo "PASS: $(echo "$called" | wc -l) functions called, all pure"
}

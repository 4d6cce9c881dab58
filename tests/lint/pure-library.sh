# Functions for the checks that a module is pure.  They inspect the calls and
# the variables in the module's static library.

fail() {
	echo "FAIL: $*"
	exit 1
}

# look_at MODULE: select the module to check.
look_at() {
	room=$1
	library=$DROVER_BUILD/lib/$room/libdrover-$room.a
	sources=lib/$room
	[ -f "$library" ] || fail "no $library"
}

# calls_only EXPRESSION: every external symbol that the library uses must match.
# The symbols are left in $called.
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
	[ -n "$called" ] || fail "nm lists no symbols"
	strange=$(echo "$called" | grep -vxE "$1")
	[ -z "$strange" ] || fail "$room calls: $strange"
}

# The library must have no static variables, except those of a sanitizer.
keeps_nothing() {
	local kept
	kept=$(size -A "$library" | awk '
		$1 ~ /^\.(data|bss)$/	{ sum += $2 }
		END			{ print sum + 0 }')
	[ "$kept" -eq 0 ] || echo "$called" | grep -q '^__asan' ||
	    fail "$kept bytes of variables in the library"
}

# has_no EXPRESSION FILE...: the files must not contain a matching word.
has_no() {
	local found
	found=$(grep -nwE "$@" 2>&1)
	[ -z "$found" ] || fail "not allowed in $room: $found"
}

passed() {
	echo "PASS: $(echo "$called" | wc -l) functions called, all pure"
}

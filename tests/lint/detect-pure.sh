#!/bin/bash
# What the detectors find is a function of what they are given: the library
# calls nothing that reads a clock, draws a number or reaches the outside;
# it may calculate with floating-point numbers, and none leaves it in a
# finding or an accuracy.
set -u
. "$(dirname "$0")/pure-library.sh"
look_at detect

allowed='calloc|free|mem(chr|cmp|cpy|move|set)|snprintf'
allowed="$allowed|fnmatch|str(chr|cmp|len|ncmp|nlen|spn)|__.*"
allowed="$allowed|erfc?|exp|expm1|fabs|fmax|fmin|log|log1p|nearbyint|sqrt"
# The time scale is constant while a process runs.
calls_only "$allowed|policy_time"
keeps_nothing
has_no 'time_t|FILE' "$sources"/*.[ch]
has_no 'float|double' "$sources"/{fault,accuracy,dwell}.[ch]
found=$(sed -n '/^struct finding {/,/^}/p' "$sources/finding.h" |
    grep -wE 'float|double')
[ -z "$found" ] || fail "in a finding: $found"
passed

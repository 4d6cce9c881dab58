#!/bin/bash
# Check that the detectors are pure.  The library must not read a clock, draw
# random numbers or do I/O.  It may use floating point internally, but not in
# findings or accuracy records.
set -u
. "$(dirname "$0")/pure-library.sh"
look_at detect

allowed='calloc|free|reallocarray|mem(chr|cmp|cpy|move|set)|str_[a-z]+'
allowed="$allowed|fnmatch|str(chr|cmp|len|ncmp|nlen|spn)|__.*"
allowed="$allowed|erfc?|exp|expm1|fabs|fmax|fmin|log|log1p|nearbyint|pow|sqrt"
# These functions only compare and hash the names of models.
allowed="$allowed|model_name_same|name_hash_model"
# The time scale is constant while a process runs.
calls_only "$allowed|ceil|floor|l?l?round|policy_time|vec_grow"
keeps_nothing
shopt -s globstar
has_no 'time_t|FILE' "$sources"/**/*.[ch]
has_no 'float|double' "$sources"/{fault,predict/accuracy,dwell}.[ch]
found=$(sed -n '/^struct finding {/,/^}/p' "$sources/finding.h" |
    grep -wE 'float|double')
[ -z "$found" ] || fail "forbidden in a finding: $found"
passed

#!/bin/bash
# Check that the rules are pure.  The library must not read a clock, draw random
# numbers, do I/O or use floating point.
set -u
. "$(dirname "$0")/pure-library.sh"
look_at rules

allowed='calloc|free|malloc|realloc|mem(chr|cmp|cpy|move|set)|str_[a-z]+'
allowed="$allowed|llabs|qsort"
allowed="$allowed|str(r?chr|cmp|cpy|cspn|len|ncmp|nlen|sep|spn)|__.*"
allowed="$allowed|SHA256_(Init|Update|Final)"
# These functions belong to the detect module, which is also pure.
allowed="$allowed|fault_kind_(by_name|find)"
allowed="$allowed|fault_kind_is_(boot|nodeless|predicted|placement|routine)"
allowed="$allowed|outcome_(word|when_due|when_reached)"
allowed="$allowed|accuracy_(settle|silent|unforeseen)"
# These functions only convert between values and text.
allowed="$allowed|legacy_.*|measurements_encode|stored_(copy|format)|fault_text_join"
# The time scale is constant while a process runs.
calls_only "$allowed|policy_time|vec_grow"
has_no 'float|double|time_t|FILE' "$sources"/*.[ch]
passed

#!/bin/bash
# Check that the scheduler is pure.  The library must not read a clock, draw
# random numbers, do I/O or have static variables.
set -u
. "$(dirname "$0")/pure-library.sh"
look_at schedule

allowed='calloc|free|malloc|realloc|mem(chr|cmp|cpy|move|set)|str_[a-z]+'
allowed="$allowed|st[pr]n?cpy|str(n?casecmp|r?chr|cmp|c?spn|dup|len|ncmp)|__.*"
allowed="$allowed|expf?|fabs|fmaxf?|fminf?|roundf?|sqrtf?"
allowed="$allowed|(blame|map|name|model_name|weights)_[a-z_]*"
# The time scale and the rule switches are constant while a process runs.
calls_only "$allowed|policy_time|rule_is_on|vec_grow"
keeps_nothing
has_no 'time_t|FILE' "$sources"/*.[ch]
passed

#!/bin/bash
# Check that the catalogue of errors does no I/O and keeps no state.
set -u
. "$(dirname "$0")/pure-library.sh"
look_at errors

allowed='fnmatch|mem(cmp|cpy|mem|set)|str(casestr|cspn|n?cmp|n?len|str|_[a-z]+)'
calls_only "$allowed|backend_kind_of_name|error_words_[a-z_]+|__.*"
keeps_nothing
passed

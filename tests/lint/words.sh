#!/bin/bash
# Reject typedefs that hide a struct, union or enum, and comments that postpone
# work.
set -u
failures=0
mapfile -t code < <(tests/lint/files '*.c' '*.h' '*.def')
[ ${#code[@]} -gt 0 ] || { echo "FAIL: found no files"; exit 1; }

found=$(grep -nE '^[[:space:]]*typedef (struct|union|enum)' "${code[@]}")
[ -z "$found" ] || { echo "use the struct, union or enum keyword instead of a typedef:
$found"; failures=$((failures + 1)); }
found=$(grep -nE '(^|[^A-Z])(TODO|FIXME|XXX)([^A-Z]|$)' "${code[@]}")
[ -z "$found" ] || { echo "do the work or file an issue instead of leaving a marker:
$found"; failures=$((failures + 1)); }
echo "${#code[@]} files, $failures violations"
[ $failures -eq 0 ]

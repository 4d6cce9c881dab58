#!/bin/bash
# The requests that drover writes for hosted APIs match the providers' schemas.
# No provider is contacted.
. "$(dirname "$0")/../lib/library.sh"

sdks=$("$tests/../real/install" schemas) || skip "$sdks"
"$sdks/python/bin/python" "$tests/../real/provider-schemas.py" \
    "$bin/../tests/adapt-request" || fail "a request violates the schema"

#!/bin/bash
# Both clients record the same ledger for the same responses, and each
# comparison of ledgers can fail.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/ledger-library.sh"

port=$((port_base + 1))
mock b001 $port
cat >"$work/clients.py" <<'END'
import asyncio
import sys

import chat
import ledger

for path in "/v1/chat/completions", "/api/chat":
    for stream in True, False:
        entry, _ = asyncio.run(chat.send(1, int(sys.argv[1]), {
            "stream": stream,
            "messages": [{"role": "user", "content": "load 1 8 0"}]},
            path=path, timeout=60))
        ledger.append(sys.argv[2], entry)
END

# Print the outcomes, statuses and tokens.
results() {
	awk '{ print $2, $3, $8 }' "$@"
}

for manner in good less broken busy fail early; do
	behave $port $manner
	python3 "$work/clients.py" $port "$work/$manner"
	load stream -c 1 -n 1 -T 60 $port
	load whole -c 1 -n 1 -T 60 -w $port
	diff <(results "$work/$manner") \
	    <(results "$work"/{stream,whole,stream,whole}.asked) ||
	    fail "the clients disagree about the behaviour $manner"
done

echo '{"requests": 4, "errors": 0, "output_tokens": 32}' >"$work/usage"
ledger usage "$work/good" <"$work/usage" || fail "equal usage was rejected"
! ledger usage "$work/less" <"$work/usage" || fail "lost tokens were accepted"
ledger served "$work/less" "$work/busy" || fail "fewer failures were rejected"
! ledger served "$work/less" "$work/busy" "$work/good" ||
    fail "more failures than those of the best peer were accepted"

# A refused request takes no time, but must not improve any figure.
cat >"$work/known" <<END
1 answered 200 b001 0 500000 1000000 10
2 answered 200 b001 1000000 2000000 4000000 30
3 refused 503 ???? 2000000 0 2000001 0
END
ledger summary "$work/known" >"$work/known.json"
expect known '.requests == 3 and .failed == 1 and .tokens_per_second == 10 and
    .p50 == 3 and .first_p50 == 1 and .served_mean == 2 and
    .mean == null and .p99 == null'

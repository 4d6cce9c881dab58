#!/bin/bash
# The segment's writer is missing, stopped, killed, closed and restarted.  The
# console reports each state and recovers by itself.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/console-library.sh"

open_console 80 24
see 'Waiting for droverd'
see 'no segment found'
see 'WAITING$'

start_writer
see 'LIVE'
see '^. n02'

kill -STOP "$writer"
await_within 20 "the writer is shown as hung" output_has 'HUNG [0-9]*s$' screen
kill -CONT "$writer"
see 'LIVE'

kill -KILL "$writer"
see 'DEAD since [0-9:]*$'
see '^. n02'

start_writer
see 'LIVE'
kill -TERM "$writer"
see 'CLOSED at [0-9:]*$'
await "the writer to exit" gone "$writer"
see '^. n02'

start_writer
see 'LIVE'
# A new writer takes over while the old segment is still displayed.
kill -KILL "$writer"
# The old writer holds the segment's lock until it has exited.
wait "$writer" 2>/dev/null || true
start_writer
see 'LIVE'

keys C-c
see '^ended: 0'

#!/bin/bash
# The console answers an operator's questions from a real droverd, at 80x24.
# ui-questions checks the layout for two nodes.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/gpu-library.sh"
. "$tests/lib/console-library.sh"

nvidia_cards 1 name='NVIDIA GeForce RTX 4090' reasons=0x20 temperature=88
server ollama serve
server_set ollama models=tiny,big size.big=40000 share=0.6
start_node
hold_gpu painter 0 18000
request
open_console 80 24 -d "$work/run" -s overview --glyphs ascii
see 'Ollama .* on n1'
see '# painter 17.6G'

keys M
see 'tiny .* 60% *9.0G *9.0G *4k .* never'
see 'tiny on n1 runs 40% on the CPU: .*painter'
see 'big.* \(partly on the CPU\|unlikely to fit\)'

keys G
see 'RTX 4090 .* 88 C  200/450 W  2400/3000 MHz  fan 30%'
see '17.6G .* painter'
see 'slowed by heat'
# The current reading fills one cell of the chart, and the history the others.
see '0% .*0%  *##\+ |'

server_set ollama token_seconds=1
request tokens=600 timeout=600 &
client=$!
keys Q
see '(1 running)'
# A search confirms the row, which may have only just appeared.
keys / r u n n i n g Enter
see 'x cancel'
keys x
see 'the client will receive an error'
# Enter is ignored until the preview has arrived.
see '^Enter .*Esc cancel'
keys Enter
see 'cancelled .* tiny'
wait $client || true
await "the audit record" output_has request.cancel ctl audit

keys N
see ' of 2 requests failed'
see 'tiny on n1 fell back to the CPU'
see 'tiny.* 2 '

keys M
see '\[Models\]'
keys / t i n y Enter
see 'o unload'
keys f
see 'tiny:latest is idle.  The next request will load it again'
keys Enter
see 'tiny  *. on disk'

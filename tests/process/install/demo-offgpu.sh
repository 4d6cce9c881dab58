#!/bin/bash
# quickstart --demo: a program pushes a model off its GPU, and the console names
# the program.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/demo-library.sh"

open one 7300 86400 86400 5
await 90 "the label" screen_has one DEMO-simulated
terminal send-keys -t one 9
await 110 "the cause" screen_has one 'qwen3:32b on n3 runs 38% on the CPU.*ComfyUI'
terminal send-keys -t one G End
await 30 "the process on another node" screen_has one '32.0G  *-  ComfyUI'

terminal kill-server
await 30 "the end of the demo" nothing_left "$(runtime one)"

#!/bin/bash
# Claude Code, Qwen Code and OpenCode wait for six minutes while another
# client's response occupies the only slot.  Users report timeouts after two to
# five minutes.  The server is a mock.
# Source: github.com/anthropics/claude-code, issues 35327 and 41785;
# github.com/QwenLM/qwen-code, issues 741 and 401; github.com/vercel/ai, issue
# 4224.
# Right outcome: each agent keeps its request open, runs the tool call and sends
# the result.  The server is not blamed.
# Known limit: Qwen Code sends its request again once; see drover-clients(7).
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

retries=1 wait_behind 370 claude qwen opencode
known_limit 'no agent gives up a request' test "$(abandoned)" -eq 0
conclude

/*
 * The scene for real llama-servers on a small machine.  It has two equal
 * servers, whose speed calibrate.c has measured, and shortened prompts.
 *
 * A fitted server is written as STEP,STREAM,PROMPT.  These are step_ms,
 * stream_ms and prompt_token_ms of struct engine_spec, for real tokens.
 */
#ifndef DROVER_BENCH_REPLAY_FITTED_H
#define DROVER_BENCH_REPLAY_FITTED_H

#include "tests/bench/replay/scene.h"

#define FITTED_SERVERS	2
#define FITTED_SCALE	16	/* tokens of the trace for each real token */
/* These must match the options of llama-server in real.sh. */
#define FITTED_SLOTS	4
#define FITTED_BATCH	512

enum fitted_cost { FITTED_STEP, FITTED_STREAM, FITTED_PROMPT, FITTED_COSTS };

/* Describe a fitted server in tokens of the trace.  Its cache is unlimited. */
struct engine_spec fitted_spec(const double costs[FITTED_COSTS]);
/*
 * Change a replay of the first scene to run on fitted servers, at a share of
 * their capacity.  Exits if the text or the scene is invalid.
 */
void	fitted_apply(struct replay *replay, const char *text, double load);

#endif

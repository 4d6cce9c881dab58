/*
 * Send the arrivals of a replay to a port on the loopback address, each at its
 * time and on a connection of its own, however many are still unanswered.
 *
 * A request is a streaming chat completion with one user message.  Its member
 * CLIENT_ID_MEMBER is the index of the arrival.  The header Replay-Key names
 * the conversation or, if the scene has several models, the model.
 */
#ifndef DROVER_BENCH_REPLAY_CLIENT_H
#define DROVER_BENCH_REPLAY_CLIENT_H

#include "tests/bench/replay/scene.h"

#define CLIENT_ID_MEMBER	"replay_arrival"
#define CLIENT_MODEL_PREFIX	"model"

/*
 * Run the default loop until every request has ended, and record the results
 * in the arrivals.
 */
void	client_run(struct replay *replay, int port);

#endif

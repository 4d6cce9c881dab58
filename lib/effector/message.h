/*
 * Messages between the leader and the effectors, one JSON object per line.  A
 * node's core and effector exchange them over the stream socket
 * RUNTIME/effector.sock.
 *
 * From the leader to an effector:
 *	DISPATCH  prepare to run this step
 *	BEGUN     the start is committed, so run the step
 *	REFUSED   do not run the step, and forget it
 *	ACK       the result is committed, so forget the step
 *	PROBE     check whether the step took effect
 *
 * From an effector to the leader:
 *	BEGIN   request permission to start
 *	RESULT  code and text of the step
 *	PROBED  code and text of a probe
 *
 * From the leader to a core:
 *	CANARY  send a canary to the target, for the model in the operand if
 *	        that is set, and publish the result
 *
 * From a core to its effector:
 *	TASK  stop or start a backend without a plan, and send one RESULT
 *
 * BEGIN and RESULT are repeated every second until answered, so a lost
 * connection is harmless. code is an enum step_code.
 */
#ifndef DROVER_EFFECTOR_MESSAGE_H
#define DROVER_EFFECTOR_MESSAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "text/stored/measurements.h"
#include "text/stored/typed_values.h"

#define EFFECTOR_SOCKET		"effector.sock"
#define EFFECTOR_LINE_MAX	4096
#define EFFECTOR_REPEAT_MS	1000
/*
 * Whoever replaces the node's log writes this file in the state directory.  It
 * holds the last index that the two logs have in common; see journal_rewind().
 */
#define JOURNAL_REWIND		"effector.rewind"

enum effector_message_type {
	EFFECTOR_DISPATCH,
	EFFECTOR_BEGUN,
	EFFECTOR_REFUSED,
	EFFECTOR_ACK,
	EFFECTOR_PROBE,
	EFFECTOR_BEGIN,
	EFFECTOR_RESULT,
	EFFECTOR_PROBED,
	EFFECTOR_CANARY,
	EFFECTOR_TASK,
	EFFECTOR_MESSAGES
};

struct effector_message {
	enum effector_message_type	 type;
	int64_t				 plan;
	int64_t				 step;
	int64_t				 attempt;
	int64_t				 token;
	int64_t				 timeout_ms;
	int64_t				 code;
	char				 op[33];
	char				 node[65];
	char				 target[65];
	struct step_input		 input;
	char				 text[257];
	/* The encoded figures of a result. */
	char				 measurements[MEASUREMENTS_BYTES];
};

/* Return true for a message from an effector to the leader. */
bool	effector_message_is_reply(const struct effector_message *message);
/* Return true if both messages refer to the same attempt of the same step. */
bool	effector_message_same(const struct effector_message *left,
	    const struct effector_message *right);
/*
 * Encode a message with its newline.  Returns the length, -ENOSPC or -ENOMEM.
 */
int	effector_message_write(const struct effector_message *message,
	    char *line, size_t size);
/* Decode a line without its newline.  Returns 0 or -EPROTO. */
int	effector_message_read(struct effector_message *message,
	    const char *line, size_t length);

/* A buffer that splits a byte stream into lines. */
struct effector_lines {
	char	bytes[EFFECTOR_LINE_MAX];
	size_t	length;
};

/*
 * Add received bytes and call take() for each complete message. Returns 0, or
 * -EPROTO if the input is malformed.
 */
int	effector_lines_add(struct effector_lines *lines, const char *bytes,
	    size_t length, void (*take)(void *context,
	    const struct effector_message *message), void *context);

#endif

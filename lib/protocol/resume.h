/*
 * Resumes a streamed response after its backend fails.  The generated text is
 * recorded in its JSON encoding, and the client receives only complete lines.
 * After a failure, another backend is asked to continue from that text, and
 * its output is spliced into the same response: its first empty event is
 * dropped, the id is kept, and the final counts cover the whole response.
 *
 * The sequence of calls is resume_part() until the failure, resume_request(),
 * the probes of a chat, resume_part() again, and finally resume_rest().
 *
 * Text is continued together with the reasoning before it.  A response that has
 * only reasoned is not resumed, because most templates close unfinished
 * reasoning.  Neither is one with a tool call, and text is not continued under
 * a grammar.  Both the response and, after a failure, the request
 * (resume_request.c) are checked for these.  Does no I/O.
 */
#ifndef DROVER_PROTOCOL_RESUME_H
#define DROVER_PROTOCOL_RESUME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/enums.h>

#include "lib/json_scan.h"
#include "lib/json_writer.h"

/* Larger requests and longer texts are not kept for resuming. */
#define RESUME_BODY_BYTES_MAX	((size_t)1 << 20)
#define RESUME_TEXT_BYTES_MAX	((size_t)256 << 10)
/* The limit on the text while the backend has to wait for the client. */
#define RESUME_SLOW_BYTES_MAX	((size_t)16 << 10)
#define RESUME_LINE_BYTES_MAX	((size_t)64 << 10)
/* A prompt also has the template's markup, and escapes of up to six bytes. */
#define RESUME_PROMPT_BYTES_MAX	(4 * RESUME_BODY_BYTES_MAX)
#define RESUME_ID_BYTES		64
#define RESUME_WHY_BYTES	96

/* The properties of an API, selected by path. */
struct resume_api {
	const char	*path;
	const char	*member;	/* the member that holds a token */
	size_t		 member_length;
	bool		 chat;		/* has messages, not a prompt */
	bool		 servers;	/* only llama-server can resume */
};

/*
 * Before a chat is continued, the server is asked for the prompts that it makes
 * of these requests.  Its template may close the last message and start a new
 * one, and Ollama drops messages that no longer fit in the context.
 */
enum resume_probe {
	RESUME_PROBE_MARKUP,	/* one short message, to see what follows it */
	RESUME_PROBE_ORIGINAL,
	RESUME_PROBE_CONTINUATION,
	RESUME_PROBES
};

struct resume {
	/* The fields used for every token come first. */
	const struct resume_api	*api;
	struct json_writer	 text;		/* sent to the client so far */
	uint32_t		 tokens; /* in the text and the reasoning */
	uint32_t		 at; /* offset of the last token in its line */
	bool			 over; /* resuming is no longer possible */
	bool			 full;	/* the text was too long to keep */
	bool			 failed; /* discard this backend's output */
	bool			 ends;	/* the closing lines have begun */
	bool			 again; /* another backend has taken over */
	bool			 mute; /* the token limit was already reached */
	bool			 dropped; /* drop the next empty line too */
	/* The last event's empty line has not arrived. */
	bool			 open;
	/* Terminate the last event before the next backend's output. */
	bool			 torn;
	/* The request offers tools.  The caller sets this. */
	bool			 has_tools;
	struct json_writer	 reasoning;	/* sent before the text */
	const char		*reasoning_member; /* in quotes, or NULL */
	struct json_writer	 held;		/* incomplete line */
	struct json_writer	 last;		/* closing lines so far */
	struct json_writer	 error; /* the last error from a backend */
	struct json_writer	 output;	/* current output */
	/* The responses to the probes. */
	struct json_writer	 prompts[RESUME_PROBES];
	uint32_t		 earlier; /* tokens from earlier backends */
	uint32_t		 reasoning_tokens;
	/* The earlier tokens that the template has left out of the prompt. */
	uint32_t		 omitted;
	char			 id[RESUME_ID_BYTES];	/* including quotes */
	/* Failure reason, set by the caller. */
	char			 why[RESUME_WHY_BYTES];
	/* The caller may keep a translated request here, to be freed. */
	char			*body;
	size_t			 body_bytes;
};

/* Returns NULL if the path does not support resuming, or if out of memory. */
struct resume *resume_make(const char *path);
void	resume_free(struct resume *resume);
/* Free the text and reasoning above max bytes, which rules out resuming. */
void	resume_limit_text(struct resume *resume, size_t max);

/*
 * Check whether a kind of server would continue the recorded text instead of
 * starting a new response.  For a chat, it must also be probed.
 */
bool	resume_is_supported(const struct resume *resume,
	    enum drover_backend_kind server);

/*
 * Process stream data and return the output for the client, which is valid
 * until the next call.  Returns NULL if out of memory.
 */
const char *resume_part(struct resume *resume, const char *bytes,
	    size_t *length);
/*
 * Check whether the model has finished.  Only "[DONE]" can then be missing,
 * which some servers omit.
 */
bool	resume_is_complete(const struct resume *resume);
/* Return the remaining output at the end of the stream, including any error. */
const char *resume_rest(struct resume *resume, size_t *length);

/*
 * Build the continuation request from the original body.  Returns *length
 * bytes, which the caller frees, or NULL if the request is invalid or cannot be
 * resumed.
 */
char	*resume_request(struct resume *resume, struct json_part body,
	    size_t *length);
/* Check whether resume_request() would succeed. */
bool	resume_is_possible(const struct resume *resume, struct json_part body);
/* Return the earlier tokens in the current prompt.  "resume" may be NULL. */
uint32_t resume_added_tokens(const struct resume *resume);
/*
 * Turn a request into a probe, which the caller frees.  For llama-server,
 * *target is replaced too.  Returns NULL if the request is invalid, or if out
 * of memory.
 */
char	*resume_probe_make(const struct resume *resume, enum resume_probe probe,
	    enum drover_backend_kind server, struct json_part request,
	    const char **target, size_t *length);
/* Add to a probe's response.  Returns false if it is no single prompt. */
bool	resume_probe_part(struct resume *resume, enum resume_probe probe,
	    const char *bytes, size_t length);
/*
 * Check that the continuation's prompt has all the messages of the original
 * one, and ends with the text.  Frees the responses.
 */
bool	resume_probe_confirm(struct resume *resume);

#endif

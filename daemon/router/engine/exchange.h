/*
 * A client's request and its response, owned by the engine and confined to one
 * worker's loop.  The endpoint's handler is called once the request is
 * complete.  It finishes the exchange with one of the functions below,
 * immediately or later from the loop, which frees the exchange and everything
 * that it points to.
 *
 * If the client disconnects or the worker stops, the engine cancels its own
 * work and calls gone(), if the handler has set it.  That callback must drop
 * its references to the exchange and must not call these functions.
 */
#ifndef DROVER_ROUTER_ENGINE_EXCHANGE_H
#define DROVER_ROUTER_ENGINE_EXCHANGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "http/request.h"
#include "router/auth/caller.h"
#include "schedule/schedule.h"

#define EXCHANGE_ID_BYTES	64
/* The content type that Ollama and llama-server send. */
#define EXCHANGE_JSON		"application/json; charset=utf-8"

struct endpoint;
struct worker;

/* The API family, which determines the format of errors. */
enum dialect {
	DIALECT_OLLAMA,		/* {"error": "..."} */
	DIALECT_OPENAI,		/* {"error": {"message", "type", "code"}} */
	DIALECT_ANTHROPIC,	/* {"type": "error", "error": {...}} */
	DIALECT_SERVER,		/* llama-server's own endpoints */
	DIALECT_DROVER		/* {"reply": {...}}, drover-api(7) */
};

struct exchange {
	struct worker		*worker;
	const struct endpoint	*endpoint;
	enum dialect		 dialect;
	const char		*method;	/* "POST" */
	const char		*path;		/* decoded; "/api/chat" */
	const char		*query;		/* raw; empty if none */
	const struct header	*headers;
	size_t			 header_count;
	const char		*body; /* complete and NUL-terminated */
	size_t			 body_bytes;
	char			 id[EXCHANGE_ID_BYTES]; /* X-Request-Id */
	struct caller		 caller;
	/*
	 * For inference, the handler fills this in before exchange_forward().
	 */
	struct ticket		 ticket;
	char			 model[SCHEDULE_MODEL_BYTES];
	int64_t			 came_ns;	/* UNIX time */
	int64_t			 came_ms;	/* loop time */
	int			 status; /* 0 until the response starts */
	bool			 several;	/* has several prompts */
	/* As reported in the response. */
	uint32_t		 prompt_tokens;
	uint32_t		 tokens;
	void			(*gone)(struct exchange *exchange);
	void			*context;	/* for the handler's use */
};

/*
 * Return a request header, or "" if it is absent.  name must be in lower case.
 */
const char *exchange_header(const struct exchange *exchange,
	    const char *name);

/*
 * Send a complete response.  Takes ownership of body, which is freed with
 * free().
 */
void	exchange_answer(struct exchange *exchange, int status,
	    const char *type, char *body, size_t length);
/* Send an error in the format of the request's API.  why is a single line. */
void	exchange_refuse(struct exchange *exchange, int status,
	    const char *why);

/* Send 404, or 405 if methods lists the methods that the path supports. */
void	exchange_refuse_path(struct exchange *exchange, const char *methods);

/*
 * Add a response header, such as Retry-After, before the response starts.  It
 * is also added to a backend's response.
 */
void	exchange_add(struct exchange *exchange, const char *name,
	    const char *value);

/*
 * Send a streamed response: the head, any number of parts, then the end.
 * Returns 0, or -EAGAIN if the data was queued but the caller should wait for
 * drained().  Any other error means that the client is gone.
 */
int	exchange_begin(struct exchange *exchange, int status,
	    const char *type, void (*drained)(struct exchange *exchange));
int	exchange_part(struct exchange *exchange, const char *bytes,
	    size_t length);
void	exchange_end(struct exchange *exchange);

/*
 * Switch to another protocol, such as "websocket".  Sends 101 with the headers
 * from exchange_add(), and passes all further input to came().
 * exchange_part() and exchange_end() then write raw bytes.
 */
int	exchange_upgrade(struct exchange *exchange, const char *protocol,
	    void (*came)(struct exchange *exchange, const char *bytes,
	    size_t length), void (*drained)(struct exchange *exchange));

#endif

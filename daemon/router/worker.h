/*
 * One thread of the router: a loop with its listeners, its clients, and the
 * connections to backends that it keeps.  Nothing here is touched by
 * another thread but what is atomic, and what says so.
 */
#ifndef DROVER_ROUTER_WORKER_H
#define DROVER_ROUTER_WORKER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include "http/http2.h"
#include "http/httpd.h"
#include "router/journal.h"
#include "router/router.h"

/* All sockets of both ports (parent/ports.h), where it is the only one. */
#define WORKER_LISTENERS_MAX	128
#define WORKER_DATE_BYTES	32
#define WORKER_HEAD_BYTES	((size_t)48 << 10)
#define WORKER_SHELVES		128
/* Of worker_take(): a forward, or what is sent to a backend. */
#define WORKER_BLOCK_BYTES	((size_t)1 << 10)
#define WORKER_BLOCKS_MAX	128
/* Time limits of connections are looked at so often. */
#define WORKER_SWEEP_MS		250

struct forward;
struct load;
struct request;
struct websocket;
struct connection;

struct listener {
	uv_tcp_t	 handle;
	struct worker	*worker;
	bool		 peers;
	bool		 open;
};

/* Since the start; read by the main thread. */
struct worker_counters {
	atomic_ullong	in_flight;		/* now */
	atomic_ullong	requests;
};

struct worker {
	struct router		*router;
	unsigned int		 number;
	uv_thread_t		 thread;
	uv_loop_t		 loop;
	uv_async_t		 wake;
	uv_poll_t		 sweep;		/* a timer of the kernel */
	uv_check_t		 read;		/* then it is made */
	uv_timer_t		 due;		/* of the dispatch */
	struct stream_scratch	 scratch;
	/* Valid until the loop goes on; then there may be another. */
	_Atomic(const struct config *) config;
	struct listener		 listeners[WORKER_LISTENERS_MAX];
	size_t			 listener_count;
	struct httpd		 http;		/* client.h */
	struct http2		 http2;
	/* Idle connections, by their address. */
	struct connection		*kept[WORKER_SHELVES];
	size_t			 kept_count;
	struct request		*spare_requests;	/* memory alone */
	size_t			 spare_request_count;
	void			*blocks[WORKER_BLOCKS_MAX];	/* spare */
	size_t			 block_count;
	struct websocket	*websockets;
	struct load		*loads;		/* load.h */
	uint64_t		 remains_ms;	/* remains.h: looked last */
	uint64_t		 downloads_ms;	/* downloads.h: looks next */
	uint64_t		 begun_ms;	/* and did first */
	bool			 downloads;	/* and found some */
	uint64_t		 news;		/* bulletin told last */
	struct forward		*woken;		/* under the dispatch's mutex */
	struct access_journal		 journal;
	struct worker_counters	 counters;
	char			 date[WORKER_DATE_BYTES]; /* of answers */
	/* Where the head of a message is put together. */
	char			 head[WORKER_HEAD_BYTES];
	uint64_t		 ids;		/* of requests */
	uint64_t		 random;
	unsigned int		 idle_sweeps;	/* in a row */
	atomic_bool		 rests;		/* rest.h; it has no rows */
	atomic_bool		 rows_wanted;	/* of what runs */
	atomic_bool		 stopping;
	bool			 left;		/* accepts nobody any more */
	atomic_bool		 done;		/* and has nobody left */
};

/* In the place that the router has for it; sockets are taken. */
int	worker_start(struct worker *worker);
/* Before that: one more socket to accept at. */
int	worker_listen(struct worker *worker, int socket, bool peers);
/* From any thread: look what is new: config, leaving, stopping, rows. */
void	worker_wake(struct worker *worker);
/* Ends its loop at once, and waits for it. */
void	worker_stop(struct worker *worker);

/*
 * For its own thread.  Memory as of malloc(), which has only seven of a size at
 * hand, and looks for any other; to be given back with the same size.
 */
void	*worker_take(struct worker *worker, size_t bytes);
void	worker_give(struct worker *worker, void *memory, size_t bytes);
uint64_t worker_random(struct worker *worker);
/* The time, as an answer has it. */
const char *worker_date(struct worker *worker);

#endif

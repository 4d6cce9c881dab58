/* Keeps the log of one local backend followed, and judges what it yields. */
#ifndef DROVER_CORE_DIRECT_LOG_WATCH_H
#define DROVER_CORE_DIRECT_LOG_WATCH_H

#include "core/direct/log_model.h"
#include "core/direct/log_running.h"
#include "core/sample/log_stream.h"
#include "core/direct/own_tasks.h"
#include "core/sample/server_log.h"

struct log_watch_input {
	const struct backend_status	*status;
	const char			*runtime_directory;
	int64_t				 now_ms;	/* CLOCK_MONOTONIC */
	int64_t				 poll_ms;	/* between two polls */
	/* This changes when the server or its configuration is replaced. */
	uint64_t			 server;
	bool				 has_client;	/* a direct one */
	/* The effector is looking for the server's unit or container. */
	bool				 seeks_owner;
	/* The UNIX time of a runner's last death, or 0, and its model or "". */
	int64_t				 died_ns;
	const char			*dead_model;
	/* The port shows the requests that start after this time, unless 0. */
	int64_t				 captured_ns;
	/* For Ollama, only the time must be set. */
	struct own_tasks_sample		 own;
};

#define LOG_UNNAMED_MAX	16

/* A record that awaits a poll of the models.  It delays all later ones. */
struct log_unnamed {
	struct log_entry	entry;
	struct log_position	before;
	size_t			index;		/* in the records */
	int64_t			read_ms;
	double			probes;		/* the count at that time */
};

/* Zero it, and set the first group of members. */
struct log_watch {
	struct log_watch	*next;
	char			 backend[64];
	bool			 is_ollama;
	struct log_position	 position;

	/* The results of the latest update. */
	struct server_log	 log;
	unsigned int		 marked, marked_errors;
	int64_t			 source;	/* 0 while no log is open */
	bool			 is_up;		/* the server responds */
	bool			 wants_models;	/* poll them at once */
	/* The log has never worked, so drover's requests need no mark. */
	bool			 is_unmarked;

	struct log_stream	 stream;
	struct log_model	 models;
	struct log_running	 running;
	struct own_tasks	 own;
	struct request_report	*records;
	size_t			 count, capacity;
	struct log_unnamed	 unnamed[LOG_UNNAMED_MAX];
	size_t			 unnamed_count;
	uint64_t		 server;
	unsigned int		 failures;	/* since the log last worked */
	int64_t			 canary_ns;
	/* Requests that started earlier may be drover's, but lack the mark. */
	int64_t			 marked_ns;
	/* drover may last have had a request on the server at this time. */
	int64_t			 sending_ns;
	/* These times are in CLOCK_MONOTONIC, or 0. */
	int64_t			 retry_ms, reported_ms, understood_ms;
	int64_t			 expected_ms, skipped_ms;
};

/* Call this at each tick.  It replaces the records in watch->log. */
void	log_watch_update(struct log_watch *watch,
	    const struct log_watch_input *input);
/* Return the position after the records that have been passed on. */
const struct log_position *log_watch_get_position(
	    const struct log_watch *watch);
void	log_watch_close(struct log_watch *watch);

#endif

/* Splits the bytes of a log into lines without colours, for a tracker. */
#ifndef DROVER_SERVERLOG_LOG_SPLITTER_H
#define DROVER_SERVERLOG_LOG_SPLITTER_H

#include "serverlog/log_tracker.h"

enum log_framing {
	LOG_FRAMING_FILE,
	LOG_FRAMING_JOURNAL,	/* the output "short-unix", without a host */
	LOG_FRAMING_ENGINE	/* an engine's response of HTTP/1.0 */
};

/* Zero it, and set the first group of members. */
struct log_splitter {
	enum log_framing	 framing;
	struct log_tracker	*tracker;
	/* If set, this receives the messages in place of the tracker. */
	void			(*divert)(void *context, const char *message);
	void			*context;
	/*
	 * For a file, the caller keeps the time current.  Otherwise, the lines
	 * up to this position are skipped.
	 */
	struct log_position	 position;
	/*
	 * If this many lines precede opened_ns and none is skipped, the engine
	 * has omitted earlier ones.  0 means that it has no such limit.
	 */
	size_t			 backlog_lines;
	int64_t			 opened_ns;

	int			 http_status;	/* 0 until it is known */
	bool			 has_head, has_started;
	/* The skipped lines that had the time of the first position. */
	int64_t			 skipped;
	enum { LOG_FRAMES_UNKNOWN, LOG_FRAMES_NONE, LOG_FRAMES_USED } frames;
	size_t			 header_bytes;
	uint32_t		 frame_bytes;
	size_t			 length;
	char			 line[4096];	/* the rest is dropped */
	/* The start of a runner's line that Ollama has interrupted, or "". */
	char			 fragment[512];
};

void	log_splitter_add(struct log_splitter *splitter, const char *bytes,
	    size_t length);

#endif

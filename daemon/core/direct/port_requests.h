/*
 * The requests that the readers of a server's port report, and the times that
 * they cover; see "Capture" in docs/dev/counts.md.  Does no I/O.  All times are
 * UNIX times.
 */
#ifndef DROVER_CORE_DIRECT_PORT_REQUESTS_H
#define DROVER_CORE_DIRECT_PORT_REQUESTS_H

#include "capture/wire.h"
#include "collect/backend.h"

/* A log can be read late, after several readers have come and gone. */
#define CAPTURE_PERIODS	8

/* The requests that have started in this time belong to a reader. */
struct capture_period {
	int64_t	since_ns, through_ns;	/* 0 if unused */
};

struct report_list {
	struct request_report	*items;
	size_t			 count, capacity;
};

/* Zero it before use. */
struct port_requests {
	/* The newest is first. */
	struct capture_period	periods[CAPTURE_PERIODS];
	bool			is_live;	/* the first one can grow */
	/* A status makes the announced ones running.  Take the ended ones. */
	struct report_list	announced, running, ended;
	/* The log has a request that the reader has yet to cover. */
	bool			is_behind;
};

enum port_coverage {
	PORT_UNCOVERED,
	PORT_COVERED,
	PORT_UNDECIDED		/* until the reader's next status or its end */
};

/* Pass on a reader's messages.  Its first status starts a period. */
void	port_requests_add_entry(struct port_requests *port,
	    const struct capture_entry *entry);
void	port_requests_add_status(struct port_requests *port,
	    const struct capture_status *status);
/* End the period and the running requests, because the reader has ended. */
void	port_requests_close(struct port_requests *port);
/* Decide about a request whose start a log has dated up to late_ns late. */
enum port_coverage port_requests_cover(const struct port_requests *port,
	    int64_t start_ns, int64_t late_ns);
/* Forget the periods that a clock which was set back has left in the future. */
void	port_requests_check_clock(struct port_requests *port, int64_t now_ns);
/* Give a request the server's spelling of its model, and remove any secret. */
void	port_requests_name(struct request_report *report,
	    const struct backend_status *status);
void	port_requests_free(struct port_requests *port);

#endif

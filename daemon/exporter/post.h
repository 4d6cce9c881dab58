/*
 * Send one request to the collector.  This blocks for up to POST_MS and must
 * run in a worker thread.  The struct holds copies of all settings, so the
 * configuration can be reloaded in the meantime.
 */
#ifndef DROVER_EXPORTER_POST_H
#define DROVER_EXPORTER_POST_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

#define POST_MS		10000
#define POST_WHY_BYTES	96

enum post_outcome {
	POST_TAKEN,
	POST_LATER,	/* may be retried */
	POST_REFUSED	/* some or all records rejected permanently */
};

struct post {
	/* Set by the caller. */
	char			 url[320];
	char			 headers[PATH_MAX];	/* file name, or "" */
	char			 certificate[PATH_MAX];
	const char		*body;
	size_t			 length;
	size_t			 records;	/* number in body */
	void			*connection;	/* initially NULL; reused */
	/* The result. */
	enum post_outcome	 outcome;
	uint64_t		 lost;		/* rejected records */
	unsigned int		 wait_s;	/* Retry-After, or 0 */
	char			 why[POST_WHY_BYTES];
};

/*
 * Set the URL for a signal, "traces" or "logs".  The endpoint may already end
 * in a signal's path, which is how some collectors advertise it.
 */
void	post_address(struct post *post, const char *endpoint,
	    const char *signal);
void	post_send(struct post *post);

/*
 * Set the outcome from the collector's response.  Status 0 means that there
 * was none.  The NUL-terminated body may report a partial rejection.
 */
void	post_judge(struct post *post, long status, const char *body);

#endif

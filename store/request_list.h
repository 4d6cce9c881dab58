/* A list of requests from the history, which may combine several sources. */
#ifndef DROVER_STORE_REQUEST_LIST_H
#define DROVER_STORE_REQUEST_LIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/rows.h>

#include "lib/json_writer.h"

/* The history limits each of these separately.  The values are stored. */
enum history_share {
	HISTORY_SHARE_ORDINARY,
	HISTORY_SHARE_REJECTED,	/* errors of the client */
	HISTORY_SHARE_FAILED,
	HISTORY_SHARES
};

struct request_query {
	/* Select the requests that were in progress at any of these times. */
	int64_t		 since_ns, until_ns;
	const char	*id;		/* NULL for any */
	bool		 failed;	/* omit HISTORY_SHARE_ORDINARY */
	size_t		 limit;		/* of the latest arrivals */
};

struct listed_request {
	struct drover_request_row	row;
	/*
	 * The number of requests that exceeded the limits of the history, and
	 * were dropped at about the time that this one was stored.
	 */
	int64_t				skipped;
};

/* A zeroed struct is an empty list. */
struct request_list {
	struct listed_request	*items;
	size_t			 count, capacity;
	bool			 more;	/* older requests were left out */
};

enum history_share history_share_of(const struct drover_request_row *row);
bool	request_is_over(const struct drover_request_row *row);
bool	request_query_matches(const struct request_query *query,
	    const struct drover_request_row *row);

/*
 * Append the request that an untrusted object describes, and return it.
 * Returns NULL if the object is invalid or memory is short.
 */
struct listed_request *request_list_add(struct request_list *list,
	    const json_t *object);
/* Move the items of another list to this one, and free that list. */
void	request_list_move(struct request_list *list, struct request_list *from);
/* Sort the list, latest arrival first, and drop duplicates and the excess. */
void	request_list_trim(struct request_list *list, size_t limit);
/* Append the members "requests" and "more", each preceded by a comma. */
void	request_list_write(const struct request_list *list,
	    struct json_writer *text);
/* Free the items, and leave an empty list. */
void	request_list_free(struct request_list *list);

#endif

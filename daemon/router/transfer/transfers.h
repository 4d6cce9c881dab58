/*
 * The transfer table: models that are being pulled to backends.  The owner of
 * a transfer updates its progress, and anyone may read or cancel it.
 * Thread-safe.
 */
#ifndef DROVER_ROUTER_TRANSFER_TRANSFERS_H
#define DROVER_ROUTER_TRANSFER_TRANSFERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include <drover/rows.h>

#define TRANSFERS_MAX		256
/* How long a finished transfer stays listed. */
#define TRANSFERS_KEPT_NS	(INT64_C(600) * 1000000000)

struct transfer {
	struct drover_transfer_row	 row;
	void				(*cancel)(void *context);
	void				*context;
};

struct transfers {
	uv_mutex_t	 mutex;
	struct transfer	 transfers[TRANSFERS_MAX];	/* in start order */
	size_t		 count;
};

/*
 * Register a transfer.  Makes the row's ID unique, and fills in its state and
 * start time.  cancel() is called at most once, from any thread and with a
 * mutex held, so it must only wake the owner.  Returns -ENOSPC if too many are
 * running.
 */
int	transfers_begin(struct transfers *transfers,
	    struct drover_transfer_row *row, void (*cancel)(void *context),
	    void *context, int64_t now_ns);
/* Update a transfer's progress. */
void	transfers_show(struct transfers *transfers,
	    const struct drover_transfer_row *row);
/*
 * Finish a transfer with the given state and the row's message.  cancel() is no
 * longer called.
 */
void	transfers_end(struct transfers *transfers,
	    struct drover_transfer_row *row, enum drover_transfer_state state,
	    int64_t now_ns);

/*
 * Returns -ENOENT for an unknown id, or -EALREADY if the transfer has
 * finished.
 */
int	transfers_cancel(struct transfers *transfers, const char *id);
/* Get the row at an index.  Returns false past the last row. */
bool	transfers_row(struct transfers *transfers, size_t index,
	    struct drover_transfer_row *row, int64_t now_ns);

#endif

/*
 * A rolling drain takes the marked nodes out of service one at a time. When a
 * node is back in service, the next is drained with the same reason, without
 * confirmation unless it would violate a limit. The marks serve as the queue,
 * so the rolling drain ends when none are left or the console exits.
 */
#ifndef DROVER_UI_ROLL_H
#define DROVER_UI_ROLL_H

#include <stdbool.h>
#include <stdint.h>

struct drover_node_row;
struct model;
struct ui;

struct roll {
	char	node[64];	/* node being drained; "" if inactive */
	bool	drained;	/* its drain has been observed */
	char	reason[256];
	int64_t	deadline_s;	/* 0 if there is none */
};

/*
 * Return the next marked node, or NULL at the end. Pass NULL to get the first.
 * Marks on events and backends are skipped.
 */
const struct drover_node_row *roll_next(const struct ui *ui,
	    const struct model *model, const struct drover_node_row *node);
/* Return the number of marked nodes. */
int	roll_marked(const struct ui *ui, const struct model *model);
/* Return the node to drain next, or NULL if none is marked. */
const struct drover_node_row *roll_first(const struct ui *ui,
	    const struct model *model);
/* Start a rolling drain by previewing the drain of the first marked node. */
void	roll_begin(struct ui *ui, const struct model *model);
/* Record that the drain in the current dialog was accepted. */
void	roll_accepted(struct ui *ui);
/* Drain the next node when it is due. Call this once per second. */
void	roll_advance(struct ui *ui, const struct model *model);

#endif

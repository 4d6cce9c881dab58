/*
 * Translates to and from the link protocol of RELEASE_PREVIOUS.  That release
 * sends four types of message as MESSAGE_ROLE, each with a prefix, and
 * conveys the reason for closing a link only through the wording.
 */
#ifndef DROVER_CORE_CLUSTER_PREVIOUS_H
#define DROVER_CORE_CLUSTER_PREVIOUS_H

#include "core/cluster/cluster.h"

/*
 * Send a text in the form that the node understands.  "send" is links_send()
 * or links_offer(), whose result is returned.
 */
int	previous_send(int (*send)(struct links *, const char *, uint16_t,
	    const void *, size_t), const struct cluster *cluster,
	    const char *node, enum cluster_message type, const char *text);
/* Give a received message with a prefix its own type, and skip the prefix. */
void	previous_read_message(uint16_t *type, const void **bytes,
	    size_t *length);

/* Close the link to a node because droverd is stopping. */
void	previous_leave(const struct cluster *cluster, const char *node);
/*
 * Word the refusal of a removed node, whose version is not known yet.  The
 * previous release finds these words even after the code.
 */
void	previous_format_removal(char detail[LINKS_DETAIL_BYTES],
	    const char *node, const struct link_reason *reason);
/* Return the reason, or derive it from the node's words if it has no code. */
struct link_reason previous_read_reason(const struct link_reason *reason,
	    const char *node, const char *why);

#endif

/*
 * The core's connection to RUNTIME/effector.sock; see pipe_link.h.  Messages
 * sent while disconnected are dropped, because both ends resend them.
 */
#ifndef DROVER_CORE_EFFECTOR_LINK_H
#define DROVER_CORE_EFFECTOR_LINK_H

#include "core/publish/pipe_link.h"
#include "effector/message.h"

typedef void	effector_link_heard(void *context,
		    const struct effector_message *message);

struct effector_link {
	struct pipe_link	 link;
	effector_link_heard	*heard;
	void			*context;
	struct effector_lines	 lines;
};

void	effector_link_start(struct effector_link *link, uv_loop_t *loop,
	    const char *runtime_directory, effector_link_heard *heard,
	    void *context);
/* Close the link.  The caller must run the loop until it is empty. */
void	effector_link_stop(struct effector_link *link);
void	effector_link_send(struct effector_link *link,
	    const struct effector_message *message);

#endif

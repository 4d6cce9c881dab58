/*
 * Confines the router according to router.confinement; see droverd(8).  A
 * process cannot extend its own Landlock rules, so the router asks droverd for
 * a replacement when it needs a path that they do not cover.
 */
#ifndef DROVER_ROUTER_CONFINEMENT_H
#define DROVER_ROUTER_CONFINEMENT_H

#include "config/config.h"
#include "process/child.h"

#define CONFINEMENT_EXCUSED_MAX	32
/* The interval between requests for a replacement that does not start. */
#define CONFINEMENT_ASK_MS	60000

struct confinement {
	const struct child_options	*options;
	struct child_confinement	 active;
	int				 setting;	/* router.confinement */
	bool				 monitored;	/* droverd logs calls */
	/* The requests of confinement_poll(), and when the next is due. */
	unsigned int			 requests;
	int64_t				 ask_ms;
	/*
	 * The files that were denied in spite of their rules, for example by
	 * AppArmor.  A replacement could not open them either.
	 */
	uint64_t			 excused[CONFINEMENT_EXCUSED_MAX];
	size_t				 excused_count;
};

/*
 * Confine the process, which must have only one thread, and report the result
 * to droverd.  A failure is not fatal.  "options" is not copied.
 */
void	confinement_enter(struct confinement *confinement,
	    const struct child_options *options, const struct config *config,
	    bool attended);
/*
 * Log what has failed, and note the files that remain out of reach.  Call this
 * next, once the log has its thread, so that a stalled log cannot block it.
 */
void	confinement_review(struct confinement *confinement,
	    const struct config *config);
/*
 * Check whether a reload can read the configuration file, and then whether this
 * process can apply the configuration.  If not, these functions ask for a
 * replacement.  They may block, and only one thread may call them and
 * confinement_poll().
 */
bool	confinement_permits_reload(struct confinement *confinement);
bool	confinement_permits(struct confinement *confinement,
	    const struct config *config);
/*
 * Check that the files in use are still within reach, since a link may lead
 * elsewhere by now.  If not, ask for a replacement.  Returns false while that
 * replacement is expected, and the files should not be reread.
 */
bool	confinement_poll(struct confinement *confinement,
	    const struct config *config, int64_t now_ms);

#endif

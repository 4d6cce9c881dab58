/*
 * Finds the containers that lose their GPUs when systemd reloads its units; see
 * drover-containers(7).  The detection is in packaging/reload-systemd, which
 * the installers also use.  All functions block.
 */
#ifndef DROVER_EFFECTOR_EXPOSURE_H
#define DROVER_EFFECTOR_EXPOSURE_H

#include <limits.h>

#include "detect/health/diagnosis.h"
#include "effector/server/owner.h"

#define EXPOSURE_TEXT_BYTES	80
#define EXPOSURE_CURE_BYTES	112

struct exposure {
	size_t		count;
	/* Identifies the containers by their names, or is 0 if none. */
	uint64_t	digest;
	/* As many names as fit, such as "a, b and 3 more". */
	char		text[EXPOSURE_TEXT_BYTES];
	/* The commands that restart those, or "" if no engine is known. */
	char		cure[EXPOSURE_CURE_BYTES];
	/* The containers are unknown.  They count as one; "text" says so. */
	bool		scan_failed;
};

/* Return the containers that a reload for this unit would affect. */
struct exposure exposure_find(const struct owner *owner);
/* Interpret the output of "reload-systemd --list", which is modified. */
struct exposure exposure_parse(char *text);
/* Write the path of that script.  Returns false if it is not installed. */
bool	exposure_get_script(char path[PATH_MAX]);
/*
 * Return true if an approved digest is that of this offer to restore settings,
 * and its plan has warned of these containers, if there are any.
 */
bool	exposure_is_approved(const struct exposure *exposure, int64_t offer,
	    int64_t approved);
/* Return the length of the full warning, or 0 if none is needed. */
size_t	exposure_measure_warning(const struct exposure *exposure);
/*
 * Add a warning to the text and the digest of a diagnosis's offer.  If space is
 * short, the warning is shortened, and never the list of settings.
 */
void	exposure_warn(const struct exposure *exposure,
	    struct diagnosis *diagnosis);
/* Create or remove the marker that owner_record_is_exposed() tests. */
void	exposure_record(const char *state, const char *backend,
	    const struct owner *owner);

#endif

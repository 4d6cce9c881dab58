/*
 * Checks of a node's files and limits.  droverd raises faults from them, and
 * "droverctl doctor" prints them.  Those that take a path can block on its file
 * system.  Any thread may call them.
 */
#ifndef DROVER_CHECKUP_CHECKUP_H
#define DROVER_CHECKUP_CHECKUP_H

#include <stdbool.h>
#include <sys/types.h>

#include "tls/context.h"

#define CHECKUP_TEXT_BYTES	1280

/* These return true if the problem is present, and describe it in "text". */

/* The runtime directory has no space for the segment of a restarted core. */
bool	checkup_runtime_full(const char *directory,
	    char text[CHECKUP_TEXT_BYTES]);
/* The caller cannot write to the state directory. */
bool	checkup_unwritable(const char *state, char text[CHECKUP_TEXT_BYTES]);
/* A command or a copy has left a file of another user in the directory. */
bool	checkup_foreign_file(const char *state, uid_t owner,
	    char text[CHECKUP_TEXT_BYTES]);

/* Return true if NVIDIA's driver is loaded.  sysfs is "" for /sys. */
bool	checkup_has_nvidia(const char *sysfs);
/* Return true if this process has used nearly all of its file descriptors. */
bool	checkup_files_exhausted(void);
/* Describe how to raise the calling process's limit on open files. */
void	checkup_files_text(const char *process,
	    char text[CHECKUP_TEXT_BYTES]);

struct certificate_diagnosis {
	const char	*problem;	/* such as "has expired", or NULL */
	bool		 expired;
	bool		 expires_soon;	/* within 14 days */
	/* The next two are set only if the certificate expires soon. */
	bool		 renewal_overdue;
	time_t		 expires;
	char		 detail[TLS_DETAIL_BYTES];
};

/* Check a certificate, if it is readable, and its key unless that is NULL. */
struct certificate_diagnosis checkup_certificate(const char *path,
	    const char *key);

#endif

/* Classify errors that say nothing about the object of the failed call. */
#ifndef DROVER_LIB_SHORTAGE_H
#define DROVER_LIB_SHORTAGE_H

#include <errno.h>
#include <stdbool.h>

/* Return whether an errno value means a lack of resources, which may pass. */
static inline bool
is_shortage(int error)
{
	return error == EAGAIN || error == ENOMEM || error == EMFILE ||
	    error == ENFILE;
}

#endif

/* Builds a list of findings; see shm/finding_table.h. */
#ifndef DROVER_DETECT_FINDING_LIST_H
#define DROVER_DETECT_FINDING_LIST_H

#include "detect/fault.h"
#include "shm/finding_table.h"

/* Append a finding and return its row, or NULL if the list is full. */
struct finding_row *finding_list_add(struct finding_list *list,
	    enum fault_class class, const char *device, const char *format, ...)
	    __attribute__((format(printf, 4, 5)));
/* Return the finding of this class and device, or NULL. */
struct finding_row *finding_list_find(struct finding_list *list, int64_t class,
	    const char *device);

#endif

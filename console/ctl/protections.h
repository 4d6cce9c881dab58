/* Reads the router's active protections, for droverctl doctor. */
#ifndef DROVER_CTL_PROTECTIONS_H
#define DROVER_CTL_PROTECTIONS_H

#include <jansson.h>

/*
 * Describe the router of the droverd that has this API socket.  "processes" is
 * the array of its processes.  Returns a new object with the members that
 * drover-doctor(7) lists, or NULL if no router is up or has a record.
 */
json_t	*protections_read(const char *socket, const json_t *processes);
/* Print a result of protections_read() in one line, unless it is NULL. */
void	protections_print(const json_t *protections);

#endif

#include "parent/upgrade.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/str.h"
#include "process/log.h"

#define ENVIRONMENT	"DROVER_UPGRADE"
#define DELETED		" (deleted)"

bool
upgrade_is_installed(char path[PROGRAM_PATH_BYTES])
{
	memset(path, 0, PROGRAM_PATH_BYTES);
	if (readlink("/proc/self/exe", path, PROGRAM_PATH_BYTES - 1) == -1 ||
	    !str_has_suffix(path, DELETED))
		return false;
	path[strlen(path) - strlen(DELETED)] = '\0';
	return access(path, X_OK) == 0;
}

/* Keep a descriptor open across exec, and return it. */
static int
keep_open(int fd)
{
	(void)fcntl(fd, F_SETFD, 0);
	return fd;
}

void
upgrade_execute(const char *path, char **argv, const struct process *router,
    const struct replace *replace)
{
	const struct port *ports = router->ports->ports;
	size_t i, j, length;
	char *text;
	FILE *stream = open_memstream(&text, &length);

	if (stream == NULL)
		fatal(1, "cannot upgrade: %s", strerror(errno));
	for (i = 0; i < PORTS; i++)
		for (j = 0; j < ports[i].count; j++)
			fprintf(stream, "socket %zu %s %d\n", i,
			    ports[i].address, keep_open(ports[i].sockets[j]));
	for (i = 0; i < replace->former_count; i++)
		fprintf(stream, "router %d %d\n", replace->formers[i].pid,
		    keep_open(replace->formers[i].control));
	if (router->pid != 0)
		fprintf(stream, "router %d %d\n", router->pid,
		    keep_open(router->control));
	if (fclose(stream) == 0 && setenv(ENVIRONMENT, text, 1) == 0)
		execv(path, argv);
	fatal(1, "cannot run %s: %s", path, strerror(errno));
}

void
upgrade_adopt(struct process *router, struct ports *ports,
    struct replace *replace)
{
	const char *line = getenv(ENVIRONMENT);
	char address[PORT_ADDRESS_BYTES];
	struct port *port;
	unsigned int index;
	int pid, fd;

	replace->process = router;
	for (; line != NULL; line = strchr(line + 1, '\n')) {
		if (sscanf(line, " router %d %d", &pid, &fd) == 2 && pid > 1) {
			replace_keep(replace, pid, fd);
			replace->adopted = true;
		} else if (sscanf(line, " socket %u %127s %d", &index, address,
		    &fd) == 3 && index < PORTS &&
		    ports->ports[index].count < PORT_SOCKETS_MAX) {
			port = &ports->ports[index];
			str_copy(port->address, sizeof(port->address), address);
			port->sockets[port->count++] = fd;
		}
		if (*line == '\0')
			break;
	}
	unsetenv(ENVIRONMENT);
}

/*
 * An NSS module, "odd", that knows no host.  In the router, each lookup makes a
 * system call that is not on the allow list, tries to read the file $ODD_FILE,
 * and prints both results.
 */
#include <errno.h>
#include <netdb.h>
#include <nss.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum nss_status	_nss_odd_gethostbyname4_r(const char *name,
		    struct gaih_addrtuple **found, char *buffer, size_t size,
		    int *error, int *host_error, int32_t *ttl);

enum nss_status
_nss_odd_gethostbyname4_r(const char *name, struct gaih_addrtuple **found,
    char *buffer, size_t size, int *error, int *host_error, int32_t *ttl)
{
	const char *path = getenv("ODD_FILE");
	FILE *file;
	int call;

	(void)name;
	(void)found;
	(void)buffer;
	(void)size;
	(void)ttl;
	*error = ENOENT;
	*host_error = HOST_NOT_FOUND;
	if (path == NULL ||
	    strcmp(program_invocation_short_name, "drover-router") != 0)
		return NSS_STATUS_NOTFOUND;
	call = getpgid(0) == -1 ? errno : 0;
	file = fopen(path, "re");
	dprintf(STDERR_FILENO, "odd: call %s, file %s\n",
	    call == ENOSYS ? "refused" : "permitted",
	    file == NULL && errno == EACCES ? "refused" : "permitted");
	if (file != NULL)
		fclose(file);
	return NSS_STATUS_NOTFOUND;
}

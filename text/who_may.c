#include "lib/str.h"
#include "who_may.h"

#include <sys/stat.h>

#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PATH_BYTES	4096

/* Stat the path or, if its directory is inaccessible, the nearest ancestor. */
static int
stat_nearest(const char *path, struct stat *status)
{
	char place[PATH_BYTES], *slash;

	str_copy(place, sizeof(place), path);
	while (stat(place, status) != 0) {
		slash = strrchr(place, '/');
		if (slash == NULL || slash == place)
			return -1;
		*slash = '\0';
	}
	return 0;
}

const char *
who_may(const char *path, char text[WHO_MAY_BYTES])
{
	const struct passwd *user;
	const struct group *group;
	struct stat status;

	snprintf(text, WHO_MAY_BYTES, "only root has access");
	if (stat_nearest(path, &status) != 0)
		return text;
	group = (status.st_mode & S_IRWXG) == 0 || status.st_gid == 0 ? NULL :
	    getgrgid(status.st_gid);
	if (group != NULL) {
		user = getpwuid(getuid());
		snprintf(text, WHO_MAY_BYTES, "only group %.32s has access; "
		    "run usermod -aG %.32s %.128s, then log in again",
		    group->gr_name, group->gr_name,
		    user == NULL ? "USER" : user->pw_name);
	} else if ((user = getpwuid(status.st_uid)) != NULL) {
		snprintf(text, WHO_MAY_BYTES, "only user %.32s has access",
		    user->pw_name);
	}
	return text;
}

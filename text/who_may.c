#include "who_may.h"

#include <sys/stat.h>

#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/str.h"

#define PATH_BYTES	4096

/* Stat the path or, if its directory is inaccessible, the nearest ancestor. */
static int
stat_nearest(const char *path, struct stat *status)
{
	char place[PATH_BYTES], *slash;

	str_clip(place, sizeof(place), path);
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

	str_fmt(text, WHO_MAY_BYTES, "only root has access; use sudo");
	if (stat_nearest(path, &status) != 0)
		return text;
	group = (status.st_mode & S_IRWXG) == 0 || status.st_gid == 0 ? NULL :
	    getgrgid(status.st_gid);
	if (group != NULL) {
		user = getpwuid(getuid());
		str_fmt(text, WHO_MAY_BYTES, "only group %s has access; "
		    "use sudo, or run \"sudo usermod -aG %s %s\" and log in "
		    "again",
		    CLIP(group->gr_name, 32), CLIP(group->gr_name, 32),
		    CLIP(user == NULL ? "USER" : user->pw_name, 96));
	} else if ((user = getpwuid(status.st_uid)) != NULL) {
		str_fmt(text, WHO_MAY_BYTES,
		    "only user %s has access; use sudo",
		    CLIP(user->pw_name, 32));
	}
	return text;
}

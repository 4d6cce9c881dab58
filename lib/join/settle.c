#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "effector/message.h"
#include "join/settle.h"
#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"

#define JOINING	"cluster/joining"
/* Suffixes of the files that are set aside on joining and on leaving. */
#define ALONE	"alone"
#define FORMER	"former"

/*
 * Files to set aside.  A CA key can only be left over from a cluster that was
 * never formed.
 */
static const char *const kept[] = { "cluster/log", "cluster/id",
	"cluster/ca.key" };

/* Marker files that apply only to the old state. */
static const char *const marks[] = { "state.lost", "state.mended",
	"state.restored", "cluster/log.incomplete", "cluster/others",
	"cluster/seat", "cluster/dismissed", "cluster/epoch",
	"cluster/yielded", "cluster/ca.next", "cluster/clone",
	"cluster/receivers.json", "cluster/leader.epoch",
	"cluster/node.key.new", "cluster/router.key.new" };

/* Files to install.  The last one marks the node as joined. */
static const char *const staged[] = { "name", "roster.json", "ca.crt",
	"router.pem", "node.pem" };

static void
path_of(const char *directory, const char *name, char path[PATH_MAX])
{
	str_setf(path, PATH_MAX, "%s/%s", directory, name);
}

/* Treat a missing file as success. */
static int
ignore_missing(int error, char aside[PATH_MAX])
{
	if (error != 0)
		aside[0] = '\0';
	return error == -ENOENT ? 0 : error;
}

static int
set_state_aside(const char *directory, const char *ending, char aside[PATH_MAX])
{
	char path[PATH_MAX];
	int error;

	path_of(directory, "state.db", path);
	error = ignore_missing(file_set_aside_database(path, ending, aside),
	    aside);
	return error == 0 ? file_sync_name(path) : error;
}

static int
set_log_aside(const char *directory, const char *ending, char log[PATH_MAX])
{
	char path[PATH_MAX], aside[PATH_MAX];
	int error;
	size_t i;

	path_of(directory, JOURNAL_REWIND, path);
	error = file_save(path, 0600, &(struct file_piece){ "0\n", 2 }, 1);
	for (i = 0; error == 0 && i < ARRAY_SIZE(kept); i++) {
		path_of(directory, kept[i], path);
		error = ignore_missing(file_set_aside(path, ending,
		    i == 0 ? log : aside), i == 0 ? log : aside);
	}
	for (i = 0; error == 0 && i < ARRAY_SIZE(marks); i++) {
		path_of(directory, marks[i], path);
		if (unlink(path) != 0 && errno != ENOENT)
			error = -errno;
	}
	return error;
}

static int
install_staged_files(const char *directory)
{
	char from[PATH_MAX], to[PATH_MAX];
	int error = 0;
	size_t i;

	for (i = 0; error == 0 && i < ARRAY_SIZE(staged); i++) {
		str_setf(from, sizeof(from), "%s/" JOINING "/%s", directory,
		    staged[i]);
		str_setf(to, sizeof(to), "%s/cluster/%s", directory, staged[i]);
		if (rename(from, to) != 0 && errno != ENOENT)
			error = -errno;
		else
			error = file_sync_name(to);
	}
	return error;
}

int
join_settle(const char *directory, struct settled *settled)
{
	char joining[PATH_MAX];
	int error;

	memset(settled, 0, sizeof(*settled));
	path_of(directory, JOINING, joining);
	if (access(joining, F_OK) != 0)
		return errno == ENOENT ? 0 : -errno;
	settled->joined = true;
	error = set_state_aside(directory, ALONE, settled->state);
	if (error == 0)
		error = set_log_aside(directory, ALONE, settled->log);
	if (error == 0)
		error = install_staged_files(directory);
	if (error == 0 && rmdir(joining) != 0)
		error = -errno;
	return error == 0 ? file_sync_name(joining) : error;
}

int
join_unsettle(const char *directory, struct settled *settled)
{
	char path[PATH_MAX];
	int error;
	size_t i;

	memset(settled, 0, sizeof(*settled));
	/* A node that leaves must not keep the cluster's CA key. */
	path_of(directory, "cluster/ca.key", path);
	error = unlink(path) != 0 && errno != ENOENT ? -errno : 0;
	if (error == 0)
		error = set_state_aside(directory, FORMER, settled->state);
	if (error == 0)
		error = set_log_aside(directory, FORMER, settled->log);
	for (i = 0; error == 0 && i < ARRAY_SIZE(staged); i++) {
		str_setf(path, sizeof(path), "%s/cluster/%s", directory,
		    staged[i]);
		if (unlink(path) != 0 && errno != ENOENT)
			error = -errno;
		else
			error = file_sync_name(path);
	}
	return error;
}

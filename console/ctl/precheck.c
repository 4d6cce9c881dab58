/*
 * droverctl --precheck: decide for the installation scripts whether the service
 * may be removed, or replaced with another version.  The decision uses only the
 * files of the node, because droverd may be stopped.
 */
#include <errno.h>
#include <string.h>

#include "act.h"
#include "lib/str.h"
#include "lib/version.h"
#include "process/directory.h"
#include "store/releases.h"
#include "store/state.h"
#include "tls/certified_name.h"

/* "model" is NULL if the state is too new for this program to read. */
static int
check_version(const char *version, const struct cluster_state *state,
    int64_t format)
{
	const char *needed = state == NULL ? NULL :
	    release_needed(state_meta(state)->feature_level, format);

	if (needed != NULL ? release_compare(version, needed) >= 0 :
	    release_compare(version, DROVER_VERSION) > 0)
		return CTL_EXIT_DONE;
	fprintf(stderr, "drover %s cannot open this node's state, which needs "
	    "%s %s; see Downgrading in drover-deployment(7)\n", version,
	    needed != NULL ? "at least version" : "a later version than",
	    needed != NULL ? needed : DROVER_VERSION);
	return CTL_EXIT_REFUSED;
}

/*
 * A voter that stops counts towards the quorum until the others replace it,
 * which they can do only if they are a majority.
 */
static int
check_removal(const char *directory, const struct cluster_state *state)
{
	size_t voters = 0, voters_left = 0, nodes_left = 0;
	const struct row_node *node;
	bool votes = false;
	char name[64];

	if (!certified_name_read(directory, name))
		return CTL_EXIT_DONE;
	STATE_EACH(node, state, NODE) {
		bool is_voter = node->member == MEMBER_VOTER;

		voters += is_voter;
		if (strcmp(node->name, name) == 0) {
			votes = is_voter;
		} else if (!node->agentless && node->state != NODE_DOWN) {
			nodes_left++;
			voters_left += is_voter;
		}
	}
	if (!votes || nodes_left == 0 || voters_left > voters / 2)
		return CTL_EXIT_DONE;
	fprintf(stderr, "The cluster would lose its quorum without %s, which "
	    "is %s.\n"
	    "Hand over its vote while droverd is running, and wait until "
	    "\"droverctl cluster\"\n"
	    "no longer lists it:\n"
	    "    droverctl cluster role %s plain\n", name, voters == 1 ?
	    "its only voter" : "needed for a majority", name);
	return CTL_EXIT_REFUSED;
}

int
act_precheck(int count, char **words)
{
	bool installs = count >= 2 && strcmp(words[0], "install") == 0 &&
	    release_is_valid(words[1]);
	char directory[DIRECTORY_PATH_BYTES], path[DIRECTORY_PATH_BYTES + 16];
	int error, status = CTL_EXIT_DONE, used = installs ? 2 : 1;
	struct cluster_state *state;
	int64_t format;

	if ((!installs && strcmp(words[0], "remove") != 0) ||
	    count > used + 1) {
		fputs("usage: droverctl --precheck {install VERSION | remove} "
		    "[STATE-DIRECTORY]\n", stderr);
		return CTL_EXIT_USAGE;
	}
	if (offline_locate(words[used], true, directory) != 0)
		return CTL_EXIT_FAILED;
	str_setf(path, sizeof(path), "%s/state.db", directory);
	error = state_peek(path, &state, &format);
	if (installs && (error == 0 || error == -ENOTSUP))
		status = check_version(words[1], state, format);
	else if (error == 0)
		status = check_removal(directory, state);
	/* A new installation and a non-member node have no state. */
	else if (error != -ENOENT)
		status = offline_complain(path, -error);
	state_drop(state);
	return status;
}

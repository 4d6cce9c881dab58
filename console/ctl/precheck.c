/*
 * droverctl --precheck: decide for the installation scripts whether the service
 * may be removed, or replaced with another version.  droverd may be stopped.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "act.h"
#include "config/config.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/version.h"
#include "process/directory.h"
#include "rules/apply.h"
#include "store/releases.h"
#include "store/state.h"
#include "tls/certified_name.h"

#define QUERY_MS	10000

/* Return the version that has last run with this state. */
static const char *
find_own_version(const char *directory, const struct cluster_state *state)
{
	const struct row_node *node;
	char name[64];
	bool is_named = certified_name_read(directory, name);

	/* A node that is alone has no certificate, and the only such row. */
	STATE_EACH(node, state, NODE)
		if (is_named ? strcmp(node->name, name) == 0 : !node->agentless)
			return node->version;
	return DROVER_VERSION;
}

/* "state" is NULL if it is too new for this program to read. */
static int
check_version(const char *version, const char *directory,
    const struct cluster_state *state, int64_t format)
{
	const char *needed = DROVER_VERSION;

	if (state != NULL && format < STATE_VERSION) {
		/* This version has not run yet, so the last one may return. */
		needed = find_own_version(directory, state);
		if (!release_is_too_old(needed))
			needed = RELEASE_PREVIOUS;
	}
	if (release_compare(version, needed) > (state != NULL ? -1 : 0))
		return CTL_EXIT_DONE;
	fprintf(stderr, "cannot install drover %s: this node's state needs %s "
	    "%s; see Downgrading in drover-deployment(7)\n", version,
	    state != NULL ? "at least version" : "a later version than",
	    needed);
	return CTL_EXIT_REFUSED;
}

/*
 * Refuse the upgrade if this node is running and another running node is too
 * old.  Query droverd, because the stored state does not show which nodes are
 * running, and a non-member has no list of nodes.
 */
static int
check_other_nodes(const char *directory)
{
	struct session session = { .quiet = true };
	const struct client_place place = { 0 };
	char name[64], text[256] = "";
	json_t *response = NULL, *node;
	size_t i;

	if (!certified_name_read(directory, name) ||
	    !offline_is_in_use(directory))
		return CTL_EXIT_DONE;
	if (client_open(&session.client, &place, QUERY_MS) == CLIENT_OK)
		response = session_read(&session, "/api/v1/nodes");
	session_close(&session);
	json_array_foreach(json_object_get(response, "nodes"), i, node)
		if (strcmp(json_get_text(node, "name"), name) != 0 &&
		    strcmp(json_get_text(node, "state"), "down") != 0 &&
		    release_is_too_old(json_get_text(node, "version")))
			release_format_refusal(text, sizeof(text),
			    json_get_text(node, "name"),
			    json_get_text(node, "version"));
	json_decref(response);
	if (text[0] == '\0')
		return CTL_EXIT_DONE;
	fprintf(stderr, "%s\n", text);
	return CTL_EXIT_REFUSED;
}

/* Name the values in the file and the settings whose effect would change. */
static int
check_meanings(const struct cluster_state *state)
{
	struct config_errors errors = { .upgrades = true }, others = { 0 };
	char found[CONFIG_PATH_BYTES];
	const char *path = config_find(found, true) == 0 ? found : NULL;
	struct config *config;
	size_t count, in_file;
	struct config_setting *settings = rules_list_settings(state, &count);

	(void)config_load(&config, path, &errors);
	config_free(config);
	in_file = errors.count;
	/* The settings are judged even if the file has such a value. */
	if (config_load(&config, path, &others) == 0 && settings != NULL)
		(void)config_override(config, settings, count, &errors);
	for (count = 0; count < errors.count; count++)
		fprintf(stderr, "%s\n", errors.errors[count].text);
	if (count > in_file)
		fputs("Remove a setting with \"droverctl config unset NAME\"\n",
		    stderr);
	config_errors_free(&errors);
	config_errors_free(&others);
	config_free(config);
	free(settings);
	return count == 0 ? CTL_EXIT_DONE : CTL_EXIT_REFUSED;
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
		status = check_version(words[1], directory, state, format);
	else if (error == 0)
		status = check_removal(directory, state);
	/* A new installation and a non-member node have no state. */
	else if (error != -ENOENT)
		status = offline_complain(path, -error);
	if (installs && status == CTL_EXIT_DONE &&
	    release_compare(words[1], DROVER_VERSION) >= 0)
		status = check_other_nodes(directory);
	if (installs && error == 0 && status == CTL_EXIT_DONE &&
	    !config_had_former_meanings(words[1]) &&
	    config_had_former_meanings(find_own_version(directory, state)))
		status = check_meanings(state);
	state_drop(state);
	return status;
}

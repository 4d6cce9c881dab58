#include <string.h>

#include "lib/json_get.h"
#include "lib/util.h"
#include "perform.h"
#include "text.h"

#define WORD_BYTES	80

/*
 * For each kind: the API path, the JSON members, and the verb that revokes it.
 */
static const struct {
	const char	*target;
	const char	*list;
	const char	*name;
	const char	*command;
} kinds[] = {
	{ "/api/v1/accounts", "accounts", "name", "account remove" },
	{ "/api/v1/accounts", "tokens", "id", "account revoke" },
	{ "/api/v1/keys", "keys", "name", "key revoke" },
	{ "/api/v1/cluster/invitations", "invitations", "id",
	    "cluster revoke" }
};

/* Return true if a user such as "root@n4" belongs to one of the named nodes. */
static bool
is_from(const char *user, const struct verb_call *call)
{
	const char *node = user == NULL ? NULL : strrchr(user, '@');
	int i;

	for (i = 0; node != NULL && i < call->count; i++)
		if (perform_names(call->arguments[i], node + 1, NULL))
			return true;
	return false;
}

void
left_report(struct session *session, const struct ctl_options *options)
{
	const struct verb_call *call = &options->call;
	json_t *document, *row;
	char word[WORD_BYTES];
	const char *name;
	bool told = false;
	size_t i, j;

	for (i = 0; i < ARRAY_SIZE(kinds); i++) {
		document = session_read(session, kinds[i].target);
		json_array_foreach(json_object_get(document, kinds[i].list),
		    j, row) {
			name = json_get_string(row, kinds[i].name);
			if (name == NULL || (!is_from(name, call) &&
			    !is_from(json_get_string(row, "account"), call) &&
			    !is_from(json_get_string(row, "who"), call)))
				continue;
			if (!told)
				fputs("Credentials created by users of the "
				    "removed nodes remain valid. To revoke "
				    "them:\n", stderr);
			told = true;
			text_clean(word, sizeof(word), name);
			fprintf(stderr, "    droverctl %s %s\n",
			    kinds[i].command, word);
		}
		json_decref(document);
	}
}

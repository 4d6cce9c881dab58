#include "router/report/last_errors.h"

#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "replica/name.h"

static uint64_t
hash_replica(const char *node, const char *backend, const char *model)
{
	return hash_string(hash_add(hash_string(name_hash_model(model), node),
	    '/'), backend);
}

static size_t
find_key(const struct last_errors *list, uint64_t key)
{
	size_t i = 0;

	while (i < list->count && list->errors[i].key != key)
		i++;
	return i;
}

void
last_errors_record(struct last_errors *list, const struct journal_entry *entry)
{
	uint64_t key = hash_replica(entry->row.backend_node, entry->row.backend,
	    entry->row.model);
	size_t at = find_key(list, key);

	at = MIN(at, LAST_ERRORS_MAX - 1);
	list->count = MAX(list->count, at + 1);
	memmove(list->errors + 1, list->errors, at * sizeof(list->errors[0]));
	list->errors[0] = (struct last_error){ .key = key };
	if (!entry->own_error)
		list->errors[0].facts = entry->error;
}

void
last_errors_get(const struct last_errors *list, const char *node,
    const char *backend, const char *model, struct error_facts *facts)
{
	size_t at = find_key(list, hash_replica(node, backend, model));
	const struct error_facts *found;

	if (at == list->count)
		return;
	/* The bytes after a redacted text may still be the client's. */
	found = &list->errors[at].facts;
	str_set(facts->name, sizeof(facts->name), found->name);
	str_set(facts->quotation, sizeof(facts->quotation), found->quotation);
}

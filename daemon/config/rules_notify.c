/* Validates that each receiver has exactly one complete delivery method. */
#include <string.h>

#include "config/hours.h"
#include "config/rules.h"
#include "lib/str.h"

/* Return the position of a member of a notify entry. */
static const struct mark *
mark_of(const struct origin *origin, size_t item, const char *name)
{
	return rules_mark(origin, "notify", item, name);
}

static void
check_method(const struct config_notify_entry *entry, size_t i,
    const struct origin *origin, struct complaints *complaints)
{
	int ways = (entry->webhook[0] != '\0') + (entry->mail[0] != '\0') +
	    (entry->command[0] != '\0');

	if (ways != 1)
		complain(complaints, mark_of(origin, i, "name"), "notify[%zu]: "
		    "%s of webhook, mail and command must be given", i,
		    ways == 0 ? "one" : "only one");
	else if (entry->webhook[0] != '\0' && !str_has_prefix(entry->webhook,
	    "http://") && !str_has_prefix(entry->webhook, "https://"))
		complain(complaints, mark_of(origin, i, "webhook"),
		    "notify[%zu].webhook: it must begin with https:// or "
		    "http://", i);
	else if (entry->form == CONFIG_NOTIFY_PAGERDUTY &&
	    entry->key_file[0] == '\0')
		complain(complaints, mark_of(origin, i, "form"),
		    "notify[%zu].key_file: pagerduty requires a file with the "
		    "routing key", i);
}

void
rules_check_notify(const struct config *config, const struct origin *origin,
    struct complaints *complaints)
{
	const struct config_notify_entry *entry;
	const struct mark *class;
	const char *meant;
	struct hours quiet;
	size_t i;

	for (i = 0; i < config->notify_count; i++) {
		entry = &config->notify[i];
		if (mark_of(origin, i, "name")->refused)
			continue;
		check_method(entry, i, origin, complaints);
		class = mark_of(origin, i, "class");
		meant = class->refused || !complaints->errors->strict ? NULL :
		    rules_class_meant(entry->class);
		if (meant != NULL)
			complain(complaints, class, "notify[%zu].class: "
			    "unknown fault class \"%s\"; did you mean \"%s\"?",
			    i, entry->class, meant);
		if (entry->quiet[0] != '\0' && !hours_read(entry->quiet,
		    &quiet))
			complain(complaints, mark_of(origin, i, "quiet"),
			    "notify[%zu].quiet: \"%s\" is not a time range "
			    "such as 22:00-07:00", i, entry->quiet);
	}
}

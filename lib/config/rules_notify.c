/* Validates that each receiver has exactly one complete delivery method. */
#include <errno.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/hours.h"
#include "config/loader.h"
#include "config/notify_class.h"
#include "lib/str.h"

/* Return the position of a member of a notify entry. */
#define mark_of(origin, item, name) rules_mark(origin, "notify", item, name)

static void
check_method(const struct config_notify_entry *entry, size_t i,
    const struct origin *origin, struct diagnostics *diagnostics)
{
	int ways = (entry->webhook[0] != '\0') + (entry->mail[0] != '\0') +
	    (entry->command[0] != '\0');

	if (ways != 1)
		complain(diagnostics, mark_of(origin, i, "name"),
		    "notify[%zu]: "
		    "%s of webhook, mail and command must be given", i,
		    ways == 0 ? "one" : "only one");
	else if (entry->webhook[0] != '\0' && !str_has_prefix(entry->webhook,
	    "http://") && !str_has_prefix(entry->webhook, "https://"))
		complain(diagnostics, mark_of(origin, i, "webhook"),
		    "notify[%zu].webhook: it must begin with https:// or "
		    "http://", i);
	else if (entry->form == CONFIG_NOTIFY_PAGERDUTY &&
	    entry->key_file[0] == '\0')
		complain(diagnostics, mark_of(origin, i, "form"),
		    "notify[%zu].key_file: pagerduty requires a file with the "
		    "routing key", i);
	else if (entry->form == CONFIG_NOTIFY_HEARTBEAT &&
	    entry->webhook[0] == '\0')
		complain(diagnostics, mark_of(origin, i, "form"),
		    "notify[%zu].form: heartbeat requires a webhook", i);
}

/* Return why sendmail cannot work, or NULL.  See drover-mail.socket. */
static const char *
check_sendmail(bool as_root)
{
	struct stat status;

	if (stat(CONFIG_SENDMAIL, &status) != 0)
		return "it must be set, because " CONFIG_SENDMAIL " is missing";
	return !as_root && (status.st_mode & (S_ISUID | S_ISGID)) != 0 &&
	    access("/run/systemd/system", F_OK) != 0 ? "it must be set, "
	    "because sendmail cannot gain privileges without systemd" : NULL;
}

/* Return what is wrong with the settings for a mail server, or NULL. */
static const char *
check_smtp(const struct config_notify_entry *entry)
{
	bool plain = str_has_prefix(entry->smtp, "smtp://");
	bool login = entry->login[0] != '\0';

	if (!plain && !str_has_prefix(entry->smtp, "smtps://"))
		return "it must begin with smtp:// or smtps://";
	if (strchr(entry->smtp, '@') != NULL)
		return "it contains credentials; use login and password_file";
	if (entry->mail[0] == '\0' || strchr(entry->from, '@') == NULL)
		return "mail and from must be set to addresses as well";
	if (login != (entry->password_file[0] != '\0'))
		return "login and password_file must be set together";
	return login && plain && !entry->starttls ?
	    "a password requires TLS; remove \"starttls: false\"" : NULL;
}

/* For droverd -n, report a file that a delivery needs but cannot read. */
static void
check_file(const char *file, size_t i, const char *name,
    const struct origin *origin, struct diagnostics *diagnostics)
{
	if (diagnostics->errors->asks_users && file[0] != '\0' &&
	    access(file, R_OK) != 0)
		complain(diagnostics, mark_of(origin, i, name),
		    "notify[%zu].%s: \"%s\" cannot be read: %s", i, name,
		    CLIP(file, 200), strerror(errno));
}

void
rules_check_notify(const struct config *config, const struct origin *origin,
    struct diagnostics *diagnostics)
{
	const struct config_notify_entry *entry;
	const struct mark *class;
	const char *meant, *why;
	struct hours quiet;
	size_t i;

	for (i = 0; i < config->notify_count; i++) {
		entry = &config->notify[i];
		if (mark_of(origin, i, "name")->refused)
			continue;
		check_method(entry, i, origin, diagnostics);
		why = entry->smtp[0] != '\0' || entry->login[0] != '\0' ?
		    check_smtp(entry) : entry->mail[0] != '\0' &&
		    diagnostics->errors->asks_users ?
		    check_sendmail(diagnostics->errors->as_root) : NULL;
		if (why != NULL)
			complain(diagnostics, mark_of(origin, i, "smtp"),
			    "notify[%zu].smtp: %s", i, why);
		check_file(entry->key_file, i, "key_file", origin, diagnostics);
		check_file(entry->password_file, i, "password_file", origin,
		    diagnostics);
		check_file(entry->ca, i, "ca", origin, diagnostics);
		class = mark_of(origin, i, "class");
		meant = class->refused || !diagnostics->errors->strict ||
		    fnmatch(entry->class, NOTIFY_CLASS_ROLLOUT, 0) == 0 ? NULL :
		    rules_class_meant(entry->class);
		if (meant != NULL)
			complain(diagnostics, class, "notify[%zu].class: "
			    "unknown fault class \"%s\"; did you mean \"%s\"?",
			    i, entry->class, meant);
		if (entry->quiet[0] != '\0' && !hours_read(entry->quiet,
		    &quiet))
			complain(diagnostics, mark_of(origin, i, "quiet"),
			    "notify[%zu].quiet: \"%s\" is not a time range "
			    "such as 22:00-07:00", i, entry->quiet);
	}
}

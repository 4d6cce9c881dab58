/* Remove prompts and secrets from text, and optionally names and addresses. */
#include <ctype.h>
#include <regex.h>
#include <stdio.h>

#include <drover/rows.h>

#include "incident.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"

/* The following lists name columns as COLUMN or TABLE.COLUMN. */
#define FIXED	"class strategy operation page verb kind endpoint hash " \
	"metric.name metric.unit metric.title metric.help process.name"
#define SECRET	"key.digest old_digest"
#define PRIVATE	"labels processes cleanup id_part policy before after " \
	"cause_detail key.models alias.models launchers"

/* The columns that hold names, and the prefix of their pseudonyms. */
static const char *const kinds[][2] = {
	{ "node", "node node.name member.name passed_by backend_node" },
	{ "backend", "backend.name" }, { "model", "model model.name" },
	{ "alias", "alias alias.name" }, { "zone", "zone" },
	{ "cluster", "cluster cluster.name peer.name" },
	{ "key", "key.name request.key usage.key" },
	{ "user", "who actor acknowledged_by decided_by drain_who account" },
	{ "comment", "note.text hold.reason drain_reason audit.note" },
};

/* Each rule keeps the first group of a match, and replaces the rest. */
static struct {
	enum { QUOTE, CREDENTIAL, ADDRESS } kind;
	const char	*pattern;
	regex_t		 regex;
} rules[] = {
#define RULE(kind, text)	{ kind, .pattern = (text) }
	RULE(QUOTE, "(every request fails: ).+"),
	RULE(QUOTE, "(^| |=|\\()[\"'`{].*"),
	RULE(CREDENTIAL, "(://)[^ ]*@"),
	RULE(CREDENTIAL, "(://[^/? ]*[/?])[^ ]+"),
	RULE(CREDENTIAL, "((bearer|basic|password( is)?|-key|-token) +|"
	    "(key|token|secret|passw[a-z]*)[\"']? ?[=:] *[\"']?)[^ ]+"),
	RULE(CREDENTIAL, "()(\\<(sk-|hf_|drover-key-)[a-z0-9_-]+|"
	    "[a-z0-9_+-]*[a-z0-9]{20}[a-z0-9_+-]*|[a-z0-9_+-]{32,})"),
	RULE(ADDRESS, "(://)[^/ ]+"),
	RULE(ADDRESS, "(^|[ =(\"])/[^ ]+"),
	RULE(ADDRESS, "()([0-9]+(\\.[0-9]+){3}|[0-9a-f]*(:[0-9a-f]*){3,}|"
	    "[0-9a-f:]*::[0-9a-f:]*|enx[0-9a-f]{12}|[a-z0-9._+-]+@[a-z0-9.-]+|"
	    "[a-z0-9.-]+\\.([a-z0-9-]+\\.[a-z]{2,}|com|net|org|io|lan|local|"
	    "internal)\\>|\\<[a-z][a-z0-9.-]*:[0-9]{4,5}\\>)"),
};

static bool anonymous;
/* These map names and other values to pseudonyms, and prefixes to counts. */
static json_t *names, *values, *counts;

const char *
scrub_symptom(const char *text)
{
	static const char *const phrases[] = { "out of memory", "CUDA error",
		"ROCm error", "NCCL error", "segmentation fault", "GGML_ASSERT",
		"signal: killed", "no space left", "address already in use",
		"permission denied", "error loading model", "failed to load",
		"failed to allocate", "runner process has terminated",
		"context size", "timed out", "connection refused", "Traceback",
		"panic:", "level=ERROR", "loading model", "listening on",
		"the queue is full", "no slot was free", "did not wake",
		"no backend has the model", "have failed recently",
		"no backend that has the model is in service",
		"no backend that has the model is responding" };

	for (size_t i = 0; i < ARRAY_SIZE(phrases); i++)
		if (strcasestr(text, phrases[i]) != NULL)
			return phrases[i];
	return NULL;
}

void
scrub_begin(bool anonymize)
{
	for (size_t i = 0; names == NULL && i < ARRAY_SIZE(rules); i++)
		if (regcomp(&rules[i].regex, rules[i].pattern,
		    REG_EXTENDED | REG_ICASE) != 0)
			abort();
	anonymous = anonymize;
	json_decref(names);
	json_decref(values);
	json_decref(counts);
	names = json_object();
	values = json_object();
	counts = json_object();
}

static bool
is_listed(const char *list, const char *table, const char *column)
{
	char both[80];

	return str_lists_word(list, column, strlen(column)) || str_lists_word(
	    list, both, (size_t)sprintf(both, "%s.%s", table, column));
}

static const char *
get_pseudonym(json_t *map, const char *prefix, const char *text)
{
	json_int_t next = json_get_integer(counts, prefix) + 1;

	if (json_object_get(map, text) == NULL) {
		json_object_set_new(counts, prefix, json_integer(next));
		json_object_set_new_nocheck(map, text,
		    json_sprintf("%s%lld", prefix, (long long)next));
	}
	return json_get_text(map, text);
}

void
scrub_collect(const char *table, const char *column, const void *row,
    char *text)
{
	const struct drover_audit_row *audit = row;
	char kind[16];
	int at = 0;

	/* An account, or anything removed, may appear only as KIND/NAME. */
	if (strcmp(column, "object") == 0 &&
	    sscanf(text, "%15[a-z]/%n", kind, &at) == 1 && at > 0) {
		memmove(text, text + at, strlen(text + at) + 1);
		table = kind;
		column = strcmp(kind, "account") == 0 ? kind : "name";
	}
	/* drover's own audit notes are findings, not operators' comments. */
	if (is_listed("audit.note", table, column) && audit->origin[0] == '\0')
		*text = '\0';
	if (str_has_suffix(text, ":latest"))
		*strrchr(text, ':') = '\0';
	/* A comment is not a name, so it is collected only to be replaced. */
	for (size_t i = 0; i < ARRAY_SIZE(kinds) - !anonymous; i++)
		if (*text != '\0' && is_listed(kinds[i][1], table, column))
			(void)get_pseudonym(names, kinds[i][0], text);
	/* Keep unfiltered text out of the temporary files. */
	*text = '\0';
}

/* Replace "length" bytes at text + at, and return the end of the new text. */
static size_t
replace(char *text, size_t at, size_t length, const char *new)
{
	char rest[INCIDENT_TEXT_BYTES];

	str_copy(rest, sizeof(rest), text + at + length);
	snprintf(text + at, INCIDENT_TEXT_BYTES - at, "%s%s", new, rest);
	return at + strnlen(text + at, strlen(new));
}

/* Match the longest name at each word, even if the text cuts the name short. */
static void
replace_names(char *text)
{
	const char *name, *new = "";
	size_t length, best;
	bool whole, cut;
	json_t *value;

	for (size_t at = 0; text[at] != '\0'; at++) {
		if (at > 0 && isalnum((unsigned char)text[at - 1]))
			continue;
		best = 0;
		json_object_foreach(names, name, value) {
			for (length = 0; name[length] != '\0' &&
			    name[length] == text[at + length];)
				length++;
			whole = name[length] == '\0' &&
			    !isalnum((unsigned char)text[at + length]);
			cut = length >= 24 ||
			    (length >= 3 && at > 0 && !text[at + length]);
			if (whole ? length >= best : cut && length > best) {
				best = length;
				new = json_string_value(value);
			}
		}
		if (best > 0)
			at = replace(text, at, best, new) - 1;
	}
}

/* A long name can look like a token, but rows are joined by their names. */
static bool
is_in_name(const char *text)
{
	const char *name;
	json_t *value;

	json_object_foreach(names, name, value)
		if (!anonymous && strstr(name, text) != NULL)
			return true;
	return false;
}

static void
apply_rule(size_t rule, char *text)
{
	char found[INCIDENT_TEXT_BYTES];
	const char *new;
	regmatch_t match[2];

	for (size_t at = 0; regexec(&rules[rule].regex, text + at, 2, match,
	    at > 0 ? REG_NOTBOL : 0) == 0;) {
		at += (size_t)match[1].rm_eo;
		str_copy(found, (size_t)(match[0].rm_eo - match[1].rm_eo) + 1,
		    text + at);
		new = rules[rule].kind == ADDRESS ? get_pseudonym(values,
		    "address", found) : rules[rule].kind == CREDENTIAL &&
		    is_in_name(found) ? found : scrub_symptom(found);
		at = replace(text, at, strlen(found),
		    new != NULL ? new : "[removed]");
	}
}

void
scrub_filter(const char *table, const char *column, const void *row,
    char *text)
{
	const struct drover_request_row *request = row;
	const char *symptom;
	char *error = NULL;

	if (is_listed(SECRET, table, column) ||
	    (anonymous && is_listed(PRIVATE, table, column)))
		*text = '\0';
	if (*text == '\0' || is_listed(FIXED, table, column))
		return;
	if (is_listed("request.id transfer.id model.digest chain", table,
	    column)) {
		if (anonymous)
			strcpy(text, get_pseudonym(values, "id", text));
		return;
	}
	/* A server's error from any attempt may quote a prompt. */
	if (is_listed("request.why", table, column))
		error = request->status >= 400 ? text : strstr(text, ": ");
	if (error != NULL) {
		symptom = scrub_symptom(error);
		sprintf(error, "%s%s", error == text ? "" : ": ",
		    symptom != NULL ? symptom : "[removed]");
	}
	if (anonymous)
		replace_names(text);
	for (size_t i = 0; i < ARRAY_SIZE(rules); i++)
		if (rules[i].kind == ADDRESS ? anonymous :
		    rules[i].kind != QUOTE || strcmp(column, "raw") != 0)
			apply_rule(i, text);
}

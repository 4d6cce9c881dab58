#include "core/notify/notice.h"
#include "lib/str.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/enums.h>
#include <openssl/evp.h>

#include "text/severity.h"
#include "text/utc.h"

#define SPAN_BYTES	32

static const char *const words[NOTICE_KINDS] = {
	[NOTICE_TEST] = "test",
	[NOTICE_OPEN] = "open",
	[NOTICE_PLAN] = "plan",
	[NOTICE_AGAIN] = "again",
	[NOTICE_OVER] = "over",
};

const char *
notice_word(enum notice_kind kind)
{
	return words[kind];
}

/* Treat severities above the highest known one as critical. */
static unsigned int
clamp_severity(const struct fault_notice *notice)
{
	return notice->severity <= DROVER_SEVERITY_CRITICAL ?
	    notice->severity : DROVER_SEVERITY_CRITICAL;
}

static const char *
severity_text(const struct fault_notice *notice)
{
	return severity_word(clamp_severity(notice));
}

static void
format_subject(const struct fault_notice *notice,
    char subject[NOTICE_TITLE_BYTES / 2])
{
	snprintf(subject, NOTICE_TITLE_BYTES / 2, "%.40s of %.64s%s%.24s",
	    notice->class, notice->target, notice->device[0] != '\0' ? " " :
	    "", notice->device);
}

void
notice_title(const struct fault_notice *notice, char title[NOTICE_TITLE_BYTES])
{
	char subject[NOTICE_TITLE_BYTES / 2];

	format_subject(notice, subject);
	switch (notice->kind) {
	case NOTICE_TEST:
		snprintf(title, NOTICE_TITLE_BYTES,
		    "test: notification from drover");
		break;
	case NOTICE_PLAN:
		snprintf(title, NOTICE_TITLE_BYTES,
		    "approval needed for P%" PRId64 ": %s: %s",
		    notice->plan, severity_text(notice), subject);
		break;
	case NOTICE_AGAIN:
		snprintf(title, NOTICE_TITLE_BYTES, "still %s: %s",
		    severity_text(notice), subject);
		break;
	case NOTICE_OVER:
		snprintf(title, NOTICE_TITLE_BYTES, "resolved: %s", subject);
		break;
	default:
		snprintf(title, NOTICE_TITLE_BYTES, "%s: %s",
		    severity_text(notice), subject);
		break;
	}
}

/* Format a duration, such as "3 h 20 min". */
static void
format_duration(int64_t ms, char text[SPAN_BYTES])
{
	long long s = ms < 0 ? 0 : ms / 1000;

	if (s < 120)
		snprintf(text, SPAN_BYTES, "%lld s", s);
	else if (s < 7200)
		snprintf(text, SPAN_BYTES, "%lld min", s / 60);
	else
		snprintf(text, SPAN_BYTES, "%lld h %lld min", s / 3600,
		    s / 60 % 60);
}

void
notice_body(const struct fault_notice *notice, char body[NOTICE_BODY_BYTES])
{
	char span[SPAN_BYTES], since[UTC_BYTES];
	size_t length;

	if (notice->kind == NOTICE_TEST) {
		snprintf(body, NOTICE_BODY_BYTES, "This is a test, sent by "
		    "\"droverctl notify test\". No action is needed.");
		return;
	}
	snprintf(body, NOTICE_BODY_BYTES, "%s", notice->text);
	length = strlen(body);
	if (notice->end_ms != 0) {
		format_duration(notice->end_ms - notice->since_ms, span);
		snprintf(body + length, NOTICE_BODY_BYTES - length,
		    "\nDuration: %s", span);
		return;
	}
	snprintf(body + length, NOTICE_BODY_BYTES - length, "\nSince %s",
	    utc_text(since, notice->since_ms / 1000));
	length = strlen(body);
	if (notice->plan != 0)
		snprintf(body + length, NOTICE_BODY_BYTES - length,
		    "\nP%" PRId64
		    " proposes %s. To approve it, run: droverctl approve %"
		    PRId64, notice->plan, notice->strategy, notice->plan);
	length = strlen(body);
	if (notice->page[0] != '\0')
		snprintf(body + length, NOTICE_BODY_BYTES - length,
		    "\nWhat to do: man %s", notice->page);
}

json_t *
notice_object(const struct fault_notice *notice)
{
	char title[NOTICE_TITLE_BYTES], since[UTC_BYTES], end[UTC_BYTES];
	json_t *object;

	notice_title(notice, title);
	utc_text(since, notice->since_ms / 1000);
	utc_text(end, notice->end_ms / 1000);
	object = json_pack("{s:s, s:s, s:s, s:I, s:s, s:s, s:s, s:s, s:s, s:s, "
	    "s:s, s:s}", "what", notice_word(notice->kind), "title", title,
	    "cluster", notice->cluster, "fault", (json_int_t)notice->fault,
	    "class", notice->class, "severity", severity_text(notice), "node",
	    notice->node, "target", notice->target, "device", notice->device,
	    "text", notice->text, "page", notice->page, "since", since);
	if (object != NULL && notice->end_ms != 0)
		json_object_set_new(object, "ended", json_string(end));
	if (object != NULL && notice->plan != 0) {
		json_object_set_new(object, "plan", json_integer(notice->plan));
		json_object_set_new(object, "strategy",
		    json_string(notice->strategy));
	}
	return object;
}

/* Encode non-ASCII header text as RFC 2047 words of up to 45 bytes. */
static void
encode_header(const char *text, char *to, size_t size)
{
	const unsigned char *from = (const unsigned char *)text;
	size_t length = strlen(text), used = 0, i, word;

	for (i = 0; i < length && from[i] < 0x80; i++)
		continue;
	if (i == length) {
		str_copy(to, size, text);
		return;
	}
	while (length > 0 && used + 80 < size) {
		word = length < 45 ? length : 45;
		/* Do not split a UTF-8 character. */
		while (word < length && (from[word] & 0xc0) == 0x80)
			word--;
		used += (size_t)snprintf(to + used, size - used, "%s=?UTF-8?B?",
		    used > 0 ? "\n " : "");
		used += (size_t)EVP_EncodeBlock((unsigned char *)to + used,
		    from, (int)word);
		used += (size_t)snprintf(to + used, size - used, "?=");
		from += word;
		length -= word;
	}
	to[used] = '\0';
}

char *
notice_mail(const struct fault_notice *notice, const char *to)
{
	char title[NOTICE_TITLE_BYTES], body[NOTICE_BODY_BYTES];
	char subject[3 * NOTICE_TITLE_BYTES], *mail = NULL;

	notice_title(notice, title);
	notice_body(notice, body);
	encode_header(title, subject, sizeof(subject));
	if (asprintf(&mail, "To: %s\nSubject: %s\nAuto-Submitted: "
	    "auto-generated\nMIME-Version: 1.0\nContent-Type: text/plain; "
	    "charset=utf-8\nContent-Transfer-Encoding: 8bit\n\n%s\n", to,
	    subject, body) < 0)
		return NULL;
	return mail;
}

static json_t *
build_slack_payload(const char *title, const char *body)
{
	char text[NOTICE_TITLE_BYTES + NOTICE_BODY_BYTES];

	snprintf(text, sizeof(text), "%s\n%s", title, body);
	return json_pack("{s:s}", "text", text);
}

/* ntfy takes the topic from the URL, and the message from the body. */
static void
add_ntfy_headers(const struct fault_notice *notice, const char *title,
    json_t *headers)
{
	static const char *const priorities[] = { "2", "3", "3", "4", "5" };
	char subject[3 * NOTICE_TITLE_BYTES], line[sizeof(subject) + 16];
	size_t i;

	encode_header(title, subject, sizeof(subject));
	for (i = 0; subject[i] != '\0'; i++)
		if (subject[i] == '\n')
			subject[i] = ' ';
	snprintf(line, sizeof(line), "Title: %s", subject);
	json_array_append_new(headers, json_string(line));
	snprintf(line, sizeof(line), "Priority: %s", notice->kind ==
	    NOTICE_OVER ? "3" : priorities[clamp_severity(notice)]);
	json_array_append_new(headers, json_string(line));
	json_array_append_new(headers,
	    json_string("Content-Type: text/plain; charset=utf-8"));
	json_array_append_new(headers, json_string(notice->kind == NOTICE_OVER ?
	    "Tags: white_check_mark" : "Tags: warning"));
}

/*
 * Alertmanager resolves an alert after a few minutes unless it is repeated, so
 * an active fault is sent with an end time one year after its start.
 */
static json_t *
build_alertmanager_payload(const struct fault_notice *notice, const char *title,
    const char *body)
{
	const int64_t year_ms = INT64_C(365) * 86400000;
	char since[UTC_BYTES], end[UTC_BYTES], fault[24];

	utc_text(since, notice->since_ms / 1000);
	utc_text(end, (notice->end_ms != 0 ? notice->end_ms :
	    notice->since_ms + (notice->kind == NOTICE_TEST ? 60000 :
	    year_ms)) / 1000);
	snprintf(fault, sizeof(fault), "%" PRId64, notice->fault);
	return json_pack("[{s:{s:s, s:s, s:s, s:s, s:s, s:s}, s:{s:s, s:s}, "
	    "s:s, s:s}]", "labels", "alertname", notice->class, "severity",
	    severity_text(notice), "instance", notice->node, "target",
	    notice->target, "cluster", notice->cluster, "fault", fault,
	    "annotations", "summary", title, "description", body, "startsAt",
	    since, "endsAt", end);
}

static json_t *
build_pagerduty_payload(const struct fault_notice *notice, const char *title,
    const char *body, const char *key)
{
	static const char *const severities[] = { "info", "warning", "warning",
		"error", "critical" };
	char dedup[160], since[UTC_BYTES];

	snprintf(dedup, sizeof(dedup), "drover/%.80s/%" PRId64,
	    notice->cluster, notice->fault);
	utc_text(since, notice->since_ms / 1000);
	return json_pack("{s:s, s:s, s:s, s:{s:s, s:s, s:s, s:s, s:s, s:s, "
	    "s:{s:s}}}", "routing_key", key, "event_action", notice->kind ==
	    NOTICE_OVER ? "resolve" : "trigger", "dedup_key", dedup,
	    "payload", "summary", title, "source", notice->node[0] != '\0' ?
	    notice->node : "drover", "severity",
	    severities[clamp_severity(notice)], "timestamp", since, "component",
	    notice->target, "class", notice->class, "custom_details",
	    "text", body);
}

static json_t *
build_payload(const struct fault_notice *notice, enum config_notify_form form,
    const char *key, const char *title, const char *body)
{
	switch (form) {
	case CONFIG_NOTIFY_SLACK:
		return build_slack_payload(title, body);
	case CONFIG_NOTIFY_ALERTMANAGER:
		return build_alertmanager_payload(notice, title, body);
	case CONFIG_NOTIFY_PAGERDUTY:
		return build_pagerduty_payload(notice, title, body, key);
	default:
		return notice_object(notice);
	}
}

json_t *
notice_request(const struct fault_notice *notice,
    const struct config_notify_entry *entry, const char *key)
{
	char title[NOTICE_TITLE_BYTES], body[NOTICE_BODY_BYTES], *text;
	char authorization[1100];
	json_t *headers = json_array(), *object;

	notice_title(notice, title);
	notice_body(notice, body);
	if (entry->form == CONFIG_NOTIFY_NTFY) {
		add_ntfy_headers(notice, title, headers);
		text = strdup(body);
	} else {
		json_array_append_new(headers,
		    json_string("Content-Type: application/json"));
		object = build_payload(notice, entry->form, key, title, body);
		text = object == NULL ? NULL : json_dumps(object, JSON_COMPACT);
		json_decref(object);
	}
	if (key[0] != '\0' && entry->form != CONFIG_NOTIFY_PAGERDUTY) {
		snprintf(authorization, sizeof(authorization),
		    "Authorization: Bearer %.1000s", key);
		json_array_append_new(headers, json_string(authorization));
	}
	object = text == NULL ? NULL : json_pack("{s:s, s:O, s:s}", "url",
	    entry->webhook, "headers", headers, "body", text);
	json_decref(headers);
	free(text);
	return object;
}

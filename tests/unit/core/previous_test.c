/* Check the translation for 0.18.0 against what that release sends. */
#include <string.h>

#include "core/cluster/previous.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

static const struct {
	enum cluster_message	 type;
	const char		*text, *released;
} messages[] = {
	{ MESSAGE_ROLE, "none", "none" },
	{ MESSAGE_AUTHORITY, "1798601799", "authority 1798601799" },
	{ MESSAGE_REPLACE_KEY, "6061af", "replace key 6061af" },
	{ MESSAGE_REPAIR, "epoch file", "mended epoch file" },
	{ MESSAGE_EPOCH, "", "epoch " },
};

/* The number of MESSAGE_SEAT in the release. */
#define RELEASED_TYPE	26

static uint16_t sent_type;
static char sent[64];

static int
record_frame(struct links *links, const char *node, uint16_t type,
    const void *bytes, size_t length)
{
	(void)links;
	(void)node;
	sent_type = type;
	memcpy(sent, bytes, length);
	sent[length] = '\0';
	return 0;
}

static void
only_the_release_gets_prefixes(void)
{
	static struct peers_node node = { .name = "n2" }, *nodes[] = { &node };
	static struct cluster cluster = { .peers = { nodes, 1 } };

	for (size_t i = 0; i < ARRAY_SIZE(messages); i++) {
		node.about.level = FEATURE_PREVIOUS;
		CU_ASSERT_EQUAL(previous_send(record_frame, &cluster, "n2",
		    messages[i].type, messages[i].text), 0);
		CU_ASSERT_EQUAL(sent_type, RELEASED_TYPE);
		CU_ASSERT_STRING_EQUAL(sent, messages[i].released);
		node.about.level = FEATURE_NEWEST;
		CU_ASSERT_EQUAL(previous_send(record_frame, &cluster, "n2",
		    messages[i].type, messages[i].text), 0);
		CU_ASSERT_EQUAL(sent_type, messages[i].type);
		CU_ASSERT_STRING_EQUAL(sent, messages[i].text);
	}
}

static void
check_read(uint16_t type, const char *text, size_t expected)
{
	const void *bytes = text;
	size_t length = strlen(text);

	previous_read_message(&type, &bytes, &length);
	CU_ASSERT_EQUAL(type, messages[expected].type);
	CU_ASSERT_STRING_EQUAL(bytes, messages[expected].text);
	CU_ASSERT_EQUAL(length, strlen(messages[expected].text));
}

static void
both_forms_are_read(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(messages); i++) {
		check_read(RELEASED_TYPE, messages[i].released, i);
		check_read(messages[i].type, messages[i].text, i);
	}
}

static struct link_reason
read_words(unsigned int code, const char *why)
{
	return previous_read_reason(&(struct link_reason){ .code = code }, "n1",
	    why);
}

static void
removals_convert_both_ways(void)
{
	static const char *const texts[] = {
		"n1: n2 was removed from the cluster",
		("n1: n2 was removed from the cluster "
		"in epoch 00000000000000ab 3 17") };
	struct link_reason reason;
	char text[LINKS_DETAIL_BYTES];

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		reason = read_words(LINK_REASON_OTHER, texts[i]);
		CU_ASSERT_EQUAL(reason.code, LINK_REASON_REMOVED);
		previous_format_removal(text, "n2", &reason);
		CU_ASSERT_STRING_EQUAL(text, texts[i] + strlen("n1: "));
	}
	CU_ASSERT_EQUAL(reason.epoch, 0xab);
}

static void
only_a_peers_words_are_read(void)
{
	CU_ASSERT_EQUAL(read_words(LINK_REASON_OTHER, "n1: droverd stops").code,
	    LINK_REASON_SHUTDOWN);
	CU_ASSERT_EQUAL(read_words(LINK_REASON_REMOVED,
	    "n1: droverd stops").code, LINK_REASON_REMOVED);
	/* These are this node's own reasons. */
	CU_ASSERT_EQUAL(read_words(LINK_REASON_OTHER, "droverd stops").code,
	    LINK_REASON_OTHER);
	CU_ASSERT_EQUAL(read_words(LINK_REASON_OTHER,
	    "n1 was removed from the cluster").code, LINK_REASON_OTHER);
}

static const struct suite_test tests[] = {
	{ "removals convert both ways", removals_convert_both_ways },
	{ "only a peer's words are read", only_a_peers_words_are_read },
	{ "only the release gets prefixes", only_the_release_gets_prefixes },
	{ "both forms of a message are read", both_forms_are_read },
};

SUITE_MAIN("core-previous", tests)

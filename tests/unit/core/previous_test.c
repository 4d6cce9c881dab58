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

static const struct suite_test tests[] = {
	{ "only the release gets prefixes", only_the_release_gets_prefixes },
	{ "both forms of a message are read", both_forms_are_read },
};

SUITE_MAIN("core-previous", tests)

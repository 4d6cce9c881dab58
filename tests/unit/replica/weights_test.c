/* Tests of the comparison of weights, and of the choice for a name. */
#include <math.h>
#include <string.h>

#include "collect/identity.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/index.h"
#include "tests/unit/suite.h"

#define TABLE(array, count)	{ array, count, sizeof((array)[0]) }
#define BOTH	"n1/a n1/b"

static const struct drover_node_row nodes[] = {
	{ .name = "n1", .state = DROVER_NODE_STATE_UP } };
static struct drover_backend_row backends[2];
static struct drover_model_row models[2];
static struct replica_index replicas;
static enum drover_backend_kind kind = DROVER_BACKEND_KIND_OLLAMA;

/*
 * Build one backend for each letter, which names its weights.  It is down if
 * the letter is a capital, and lacks the model for "-".
 */
static const struct replica_entry *
build(const char *weights)
{
	size_t i, count = 0;

	for (i = 0; weights[i] != '\0'; i++) {
		backends[i] = (struct drover_backend_row){ .node = "n1",
			.name = { (char)('a' + i) }, .kind = kind,
			.state = weights[i] >= 'A' && weights[i] <= 'Z' ?
			    DROVER_BACKEND_STATE_DOWN :
			    DROVER_BACKEND_STATE_UP };
		if (weights[i] != '-')
			models[count++] = (struct drover_model_row){
				.node = "n1", .backend = { (char)('a' + i) },
				.name = "m", .digest = { weights[i] | 0x20 },
				.weights = { weights[i] | 0x20 } };
	}
	CU_ASSERT_EQUAL_FATAL(replica_index_build(&replicas,
	    &(struct replica_source){ .nodes = TABLE(nodes, 1),
	    .backends = TABLE(backends, i), .models = TABLE(models, count) }),
	    0);
	return replica_index_model(&replicas, "m");
}

/* Check the choice for a name whose record has the weights "x". */
static bool
chooses(const char *expected, const char *weights, const char *holders,
    bool trusts_lists)
{
	const struct replica_identity old = {
		.weights = weights_parse_id("x") };
	char record[WEIGHTS_TEXT_BYTES];
	struct weights_choice choice;

	weights_format(record, &old);
	choice = weights_choose(&replicas, build(weights), record, holders,
	    trusts_lists);
	replica_index_free(&replicas);
	return choice.identity.weights == weights_parse_id(expected);
}

static void
name_follows_only_the_last_replica(void)
{
	CU_ASSERT(chooses("x", "yx", BOTH, true));
	CU_ASSERT(chooses("x", "yX", BOTH, true));
	CU_ASSERT(chooses("y", "yy", BOTH, false));
	CU_ASSERT(chooses("y", "y", "", false));
	/* After a restart, a server that is down has not been discovered. */
	CU_ASSERT(chooses("x", "y", BOTH, true));
	CU_ASSERT(chooses("y", "y", "n1/a removed/b", false));
	CU_ASSERT(chooses("x", "y-", BOTH, false));
	CU_ASSERT(chooses("y", "y-", BOTH, true));
}

static void
unloaded_model_keeps_its_name(void)
{
	kind = DROVER_BACKEND_KIND_LM_STUDIO;
	CU_ASSERT(chooses("x", "y-", BOTH, true));
	kind = DROVER_BACKEND_KIND_OLLAMA;
}

static void
record_starts_with_the_shown_id(void)
{
	struct drover_model_row row = { .digest = "d", .weights = "070aa74" };
	struct replica_identity identity = weights_of(
	    &(struct replica_entry){ .row = &row });
	char record[WEIGHTS_TEXT_BYTES];

	weights_format(record, &identity);
	CU_ASSERT(str_has_prefix(record, "070aa74."));
	CU_ASSERT_EQUAL(weights_parse(record).weights, identity.weights);
	identity.weights = 0;
	weights_format(record, &identity);
	CU_ASSERT_EQUAL(weights_parse(record).weights, 0);
	CU_ASSERT_EQUAL(weights_parse(record).digest, identity.digest);
}

static void
stranger_cannot_take_a_name(void)
{
	const struct replica_entry *first = build("yz");

	backends[0].untrusted = true;
	CU_ASSERT_EQUAL(weights_choose(&replicas, first, "", "",
	    true).identity.weights, weights_parse_id("z"));
	replica_index_free(&replicas);
}

static bool
lists(const char *expected, const char *weights, const char *earlier)
{
	const struct replica_identity old = {
		.weights = weights_parse_id("x") };
	char holders[WEIGHTS_HOLDERS_BYTES];

	weights_list_holders(holders, &replicas, build(weights), &old, earlier);
	replica_index_free(&replicas);
	return strcmp(holders, expected) == 0;
}

static void
holders_are_tracked(void)
{
	CU_ASSERT(lists(BOTH, "xx", ""));
	CU_ASSERT(lists("n1/b n1/a", "xX", "n1/b n1/a"));
	CU_ASSERT(lists("n1/b", "yx", BOTH));
	CU_ASSERT(lists("n1/a", "x-", BOTH));
	CU_ASSERT(lists("n1/b", "y", BOTH));
	/* An only server can be replaced without a refusal. */
	CU_ASSERT(lists("", "x", BOTH));
}

/* Probe a vector that is the given cosine away from a fixed one. */
static struct replica_identity
probe_vector(double cosine, uint64_t seed)
{
	struct replica_identity identity = { .origin = (uint32_t)seed };
	json_t *vector = json_array();

	for (uint64_t i = 0; i < 384; i++)
		json_array_append_new(vector, json_real(
		    (hash_mix(i + 1000) % 2 ? cosine : -cosine) +
		    (hash_mix(i + 5000 * seed) % 2 ? 1 : -1) *
		    sqrt(1 - cosine * cosine)));
	identity_probe_vector(identity.probe, vector);
	json_decref(vector);
	return identity;
}

static void
vectors_may_differ_by_rounding(void)
{
	const struct replica_identity first = probe_vector(1, 99);
	struct replica_identity other;

	for (uint64_t seed = 1; seed < 50; seed++) {
		other = probe_vector(0.9998, seed);
		CU_ASSERT_EQUAL(weights_compare(&first, &other), WEIGHTS_SAME);
		other = probe_vector(0.98, seed);
		CU_ASSERT_EQUAL(weights_compare(&first, &other),
		    WEIGHTS_DIFFERENT);
	}
}

/* llama-server b9222 gave these for SmolLM2-135M-Instruct. */
static void
logprobs_may_differ_by_options(void)
{
	const struct replica_identity
	    plain = { .probe = "t9ab0035OTPKDKKBZPGD]OYS" },
	    without_flash = { .probe = "t9ab0035MTNKCJKC[MGE^OYT" },
	    quantized = { .probe = "t9ab0035PPMLJMJDWLJL]K\\Y" };

	CU_ASSERT_EQUAL(weights_compare(&plain, &without_flash), WEIGHTS_SAME);
	CU_ASSERT_EQUAL(weights_compare(&plain, &quantized), WEIGHTS_UNKNOWN);
}

static void
size_proves_nothing(void)
{
	struct drover_model_row row = { .node = "n1", .backend = "a",
		.size = 1e9 };
	struct drover_fingerprint_row more = { .stamp = "1" };
	const struct replica_entry entry = { .row = &row,
		.fingerprint = &more };
	const struct replica_identity first = weights_of(&entry);
	struct replica_identity other = weights_of(&entry);

	CU_ASSERT_EQUAL(weights_compare(&first, &other), WEIGHTS_SAME);
	more.stamp[0] = '2';
	other = weights_of(&entry);
	CU_ASSERT_EQUAL(weights_compare(&first, &other), WEIGHTS_UNKNOWN);
	more.stamp[0] = '1';
	row.backend[0] = 'b';
	other = weights_of(&entry);
	CU_ASSERT_EQUAL(weights_compare(&first, &other), WEIGHTS_UNKNOWN);
}

/* A change would make every recorded name look replaced after an upgrade. */
static void
stored_hash_is_stable(void)
{
	CU_ASSERT_EQUAL(weights_hash("970aa74"), 0x2b163de9);
}

static const struct suite_test tests[] = {
	{ "a name follows only the last replica",
	    name_follows_only_the_last_replica },
	{ "an unloaded model keeps its name", unloaded_model_keeps_its_name },
	{ "a record starts with the shown ID",
	    record_starts_with_the_shown_id },
	{ "a stranger cannot take a name", stranger_cannot_take_a_name },
	{ "holders are tracked", holders_are_tracked },
	{ "vectors may differ by rounding", vectors_may_differ_by_rounding },
	{ "logprobs may differ by options", logprobs_may_differ_by_options },
	{ "a size proves nothing", size_proves_nothing },
	{ "the stored hash is stable", stored_hash_is_stable },
};

SUITE_MAIN("weights", tests)

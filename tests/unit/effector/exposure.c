/* Check the texts and digests for containers that a reload would affect. */
#include <stdlib.h>

#include "effector/server/exposure.h"
#include "effector/settings/server_change.h"
#include "lib/str.h"
#include "lib/util.h"
#include "tests/unit/suite.h"
#include "text/stored/measurements.h"

static bool has_gpu, has_script;

int	__wrap_access(const char *path, int mode);

int
__wrap_access(const char *path, int mode)
{
	(void)mode;
	return (str_has_prefix(path, "/dev/") ? has_gpu : has_script) ? 0 : -1;
}

static struct exposure
parse(const char *list)
{
	char text[4096];

	str_set(text, sizeof(text), list);
	return exposure_parse(text);
}

static void
names_and_cures(void)
{
	struct exposure exposure = parse("a docker s 1 d\nb docker s 2 d\n"
	    "c podman s 3 d\nk.scope - k.scope 4 d\n");
	char list[4096] = "";

	CU_ASSERT_EQUAL(parse("").count, 0);
	CU_ASSERT_STRING_EQUAL(exposure.text, "a, b, c, k.scope");
	CU_ASSERT_STRING_EQUAL(exposure.cure,
	    "docker restart a b; podman restart c");
	CU_ASSERT_STRING_EQUAL(parse("a;b docker s 1 d\n").cure, "");
	for (int i = 0; i < 10; i++)
		str_add(list, sizeof(list), "a-container-name-%d docker\n", i);
	exposure = parse(list);
	CU_ASSERT_EQUAL(exposure.count, 10);
	CU_ASSERT_TRUE(str_has_suffix(exposure.text, "name-2 and 7 more"));
	CU_ASSERT_TRUE(str_has_suffix(exposure.cure, "name-2"));
}

static void
approval_covers_the_warning(void)
{
	static const int64_t offers[] = { 1, 123456789, MEASUREMENT_MAX };
	struct exposure none = parse(""), one = parse("a docker\n");
	struct exposure two = parse("a docker\nb docker\n");
	struct diagnosis diagnosis;

	for (size_t i = 0; i < 3; i++) {
		int64_t offer = offers[i];

		diagnosis = (struct diagnosis){ .blames_settings = true,
			.offer = offer, .restores = "A=1" };
		exposure_warn(&none, &diagnosis);
		CU_ASSERT_STRING_EQUAL(diagnosis.restores, "A=1");
		CU_ASSERT_TRUE(exposure_is_approved(&none, offer, offer));
		CU_ASSERT_FALSE(exposure_is_approved(&one, offer, offer));
		exposure_warn(&one, &diagnosis);
		CU_ASSERT_PTR_NOT_NULL(strstr(diagnosis.restores,
		    "container a;"));
		CU_ASSERT_TRUE(str_has_suffix(diagnosis.restores, " A=1"));
		CU_ASSERT_TRUE(diagnosis.offer <= MEASUREMENT_MAX);
		CU_ASSERT_TRUE(exposure_is_approved(&one, offer,
		    diagnosis.offer));
		CU_ASSERT_TRUE(exposure_is_approved(&none, offer,
		    diagnosis.offer));
		CU_ASSERT_FALSE(exposure_is_approved(&two, offer,
		    diagnosis.offer));
		CU_ASSERT_FALSE(exposure_is_approved(&none, 77,
		    diagnosis.offer));
	}
}

/* The script is not beside this program, so it cannot run in either case. */
static void
failed_scan_is_a_risk(void)
{
	const struct owner unit = { .kind = DROVER_REPAIR_UNIT };
	struct exposure exposure;

	for (int i = 0; i < 4; i++) {
		has_gpu = i % 2;
		has_script = i / 2;
		exposure = exposure_find(&unit);
		CU_ASSERT_EQUAL(exposure.count > 0, has_gpu);
		CU_ASSERT_EQUAL(exposure_is_approved(&exposure, 7, 7),
		    !has_gpu);
	}
}

static int
compare_lengths(const void *one, const void *other)
{
	return (int)strlen(*(const char *const *)other) -
	    (int)strlen(*(const char *const *)one);
}

static void
warning_displaces_no_setting(void)
{
	const char *names[] = {
#define SETTING(KIND, name, source, TOPIC, FORM, restored)		\
	(restored) ? (name) : "",
#include "effector/settings/server_settings.def"
#undef SETTING
	};
	struct exposure exposure = parse("jellyfin docker\ncomfyui docker\n"
	    "immich_machine_learning docker\nstable-diffusion-ui docker\n"
	    "frigate docker\n");
	struct server_change changes[SERVER_CHANGES_MAX], *change = changes;
	struct diagnosis diagnosis = { .blames_settings = true, .offer = 1 };
	char *text = diagnosis.restores;

	qsort(names, ARRAY_SIZE(names), sizeof(*names), compare_lengths);
	for (size_t count = 1; count <= SERVER_CHANGES_MAX; count++, change++) {
		*change = (struct server_change){ .restorable = true,
			.reversal_brief_bytes = strlen(names[count - 1]) + 2 };
		str_set(change->name, sizeof(change->name), names[count - 1]);
		str_fmt(change->reversal, sizeof(change->reversal),
		    "%s=1 (now 65536)", change->name);
		server_change_fit_offer(changes, count, text,
		    sizeof(diagnosis.restores),
		    exposure_measure_warning(&exposure));
		exposure_warn(&exposure, &diagnosis);
		for (size_t i = 0; i < count; i++)
			CU_ASSERT_PTR_NOT_NULL(strstr(text, names[i]));
		CU_ASSERT_PTR_NOT_NULL(strstr(text, "GPUs"));
		CU_ASSERT(count > 12 || strstr(text, exposure.text) != NULL);
		CU_ASSERT(count > 7 || strstr(text, "=1") != NULL);
	}
}

static const struct suite_test tests[] = {
	{ "the warning displaces no setting", warning_displaces_no_setting },
	{ "a failed scan counts as a risk", failed_scan_is_a_risk },
	{ "the containers are named, with their cure", names_and_cures },
	{ "an approval covers the warning", approval_covers_the_warning },
};

SUITE_MAIN("effector-exposure", tests)

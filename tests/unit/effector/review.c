/* Check the notes about settings that have no effect, or that do harm. */
#include <stdio.h>

#include "effector/examine/review.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

#define KEEP	"OLLAMA_KEEP_ALIVE"
#define SERVICE	"[Service]\n"
#define COMPOSE	"services:\n  web:\n    environment:\n      - OLLAMA_HOST=x\n" \
		"  ollama:\n    environment:\n"

struct review_case {
	/* The server's only variable, and one file.  Each may be NULL. */
	const char	*name, *value;
	const char	*path, *text;
	/* A part of the notable notes, or NULL if there must be none. */
	const char	*expected;
};

static void
check_case(const struct review_case *one)
{
	static struct examination exam = {
		.symptoms.kind = DROVER_BACKEND_KIND_OLLAMA };
	struct note_list notes = { .count = 0 };
	struct review review = { &exam, &notes, json_object(), json_object(),
		true, json_object() };
	char text[512], said[2048] = "";

	json_object_set_new(review.running, one->name, json_string(one->value));
	str_clip(text, sizeof(text), one->text);
	if (one->path == NULL)
		variables_review(&review);
	else if (str_has_suffix(one->path, ".yml"))
		written_scan_compose(&review, one->path, "ollama", text);
	else if (str_has_suffix(one->path, ".env"))
		written_scan_environment(&review, one->path, text);
	else
		written_scan_unit(&review, one->path, text);
	written_review(&review);
	for (size_t i = 0; i < notes.count; i++)
		if (notes.notes[i].is_notable)
			APPEND(said, "%s; %s\n", notes.notes[i].text,
			    notes.notes[i].advice);
	if (one->expected == NULL ? said[0] != '\0' :
	    strstr(said, one->expected) == NULL) {
		printf("%s: %s\n", one->path != NULL ? one->text : one->name,
		    said);
		CU_FAIL("wrong notes");
	}
	CU_ASSERT_PTR_NULL(strstr(said, "swordfish"));
	json_decref(review.running);
	json_decref(review.written);
	json_decref(review.unset);
}

static void
files_are_compared_with_the_process(void)
{
	static const char *const cases[][3] = {
		{ "a.conf", "Environment=" KEEP "=24h", "[Service] line" },
		{ "a.conf", "[Unit]\nEnvironment=" KEEP "=24h", "[Service]" },
		{ "a.conf", "MemoryMax=1G", "MemoryMax in a.conf" },
		{ "a.conf", SERVICE KEEP "=24h", "start with Environment=" },
		{ "a.conf", SERVICE "Enviroment=" KEEP "=24h", "start with" },
		{ "a.conf", SERVICE "Environment=" KEEP " = 2h", "spaces" },
		{ "a.conf", SERVICE "Environment=\u201c" KEEP "=2h", "plain" },
		{ "a.conf", SERVICE "Environment=" KEEP "=2h", "restarted" },
		{ "a.conf", "Environment=VLLM_API_KEY=swordfish", "API_KEY" },
		{ "a.cfg", SERVICE "Environment=" KEEP "=2h", "end in .conf" },
		{ "a.env", "export " KEEP "=2h", "export" },
		{ "a.yml", COMPOSE "    - " KEEP "=2h", KEEP "=2h in a.yml" },
		{ "a.yml", COMPOSE "      " KEEP ": '2h'", "has " KEEP "=1h" },
		{ "a.conf", SERVICE "Environment=A=b \\\n \"" KEEP "=1h\"" },
		{ "a.conf", SERVICE "#Environment=" KEEP "=2h" },
		{ "a.conf", SERVICE "Environment=" KEEP "=%i" },
		{ "a.conf", SERVICE "Environment=" KEEP "=2h " KEEP "=1h" },
		{ "a.conf", SERVICE "Environment=" KEEP "=2h\nEnvironment=" },
		{ "a.conf", SERVICE "ExecStartPost=env OLLAMA_HOST=x true" },
		{ "a.yml", COMPOSE "      " KEEP ": 1h # " KEEP ": 2h" },
		{ "a.yml", COMPOSE "      - " KEEP "=${TIME}" },
		{ "a.yml", COMPOSE "      " KEEP ": *time" },
		{ "a.yml", COMPOSE "      " KEEP ": null" },
		{ "a.yml", COMPOSE "      OLLAMA_HOST: !reset null" },
		{ "a.yml", COMPOSE "      OLLAMA_ORIGINS: '*'", "ORIGINS" },
		{ "a.conf", "swordfish==" },
		{ "a.conf", SERVICE "Environment=\\\n#" KEEP "=2h \\\n C=d" },
		{ "a.conf", SERVICE "Environment=A=b \\\r\n " KEEP "=1h\r\n" },
		{ "a.conf", SERVICE "#A=b \\\nEnvironment=" KEEP "=2h", "=2h" },
		{ "a.conf", SERVICE "Environment=" KEEP "=2h\nEnvironment =" },
		{ "a.conf", "\xef\xbb\xbf" SERVICE "MemoryMax=1G" },
		{ "a.env", "A='b\nexport " KEEP "=2h'" },
		{ "a.yml", COMPOSE "      - ARGS=" KEEP "=2h" },
		{ "a.yml", COMPOSE "      A: |\n        " KEEP ": 2h" },
		{ "a.yml", COMPOSE "      { " KEEP ": 1h, A: b }" },
		{ "a.yml", COMPOSE "      \"" KEEP "\": 2h", "=2h in a.yml" },
		{ "a.yml", "x: &x\n  " KEEP ": 2h\n" COMPOSE "      <<: *x",
		    "=2h in a.yml" },
		{ "a.yml", COMPOSE "      &x { <<: *x, " KEEP ": 1h }" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		check_case(&(struct review_case){ KEEP, "1h", cases[i][0],
		    cases[i][1], cases[i][2] });
}

static void
removed_variables_get_no_syntax_advice(void)
{
	static const char text[] = SERVICE "Environment=" KEEP "=2h\n"
	    "UnsetEnvironment=" KEEP;

	check_case(&(struct review_case){ "HOME", "/", "a.conf", text,
	    "because UnsetEnvironment in a.conf removes it; \n" });
	check_case(&(struct review_case){ "HOME", "/",
	    "/a.d/zz-drover-restore.conf", text, "working settings; remove or "
	    "correct it; see drover-changes(7)\n" });
}

static void
variables_are_checked(void)
{
	static const char *const cases[][3] = {
		{ "OLLAMA_KEEPALIVE", "swordfish", "to " KEEP },
		{ "ollama_host", "0.0.0.0", "to OLLAMA_HOST" },
		{ "OLAMA_ORIGINS", "*", "to OLLAMA_ORIGINS" },
		{ "OLLAMA_MODEL_PATH", "/data", "to OLLAMA_MODELS" },
		{ "OLLAMA_CONTEXT_SIZE", "8192", "OLLAMA_CONTEXT_LENGTH" },
		{ "OLLAMA_NUM_CTX", "8192", "OLLAMA_CONTEXT_LENGTH" },
		{ "CUDA_VISIBLE_DEVICE", "1", "to CUDA_VISIBLE_DEVICES" },
		{ "OLLAMA_CONTEXT_LENGTH", "32k", "invalid" },
		{ "OLLAMA_FLASH_ATTENTION", "off", "turns the setting on" },
		{ KEEP, "1d", "invalid" },
		{ KEEP, "0", "unloads" },
		{ KEEP, "-1" }, { KEEP, "1h30m" }, { KEEP, "-1m" },
		{ "OLLAMA_MODEL", "llama3" },
		{ "OLLAMA_CONTEXT_LENGTH", "0" },
		{ "OLLAMA_OF_A_LATER_VERSION", "1" },
		{ "NVIDIA_VISIBLE_DEVICES", "all" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		check_case(&(struct review_case){ cases[i][0], cases[i][1],
		    NULL, NULL, cases[i][2] });
}

static void
a_full_list_keeps_its_notable_notes(void)
{
	struct note_list notes = { .count = 0 };

	for (size_t i = 1; i <= NOTES_MAX + 2; i++)
		NOTE_SAY(note_add(&notes, "setup", i == NOTES_MAX), "%zu", i);
	CU_ASSERT_EQUAL(notes.count, NOTES_MAX);
	CU_ASSERT_STRING_EQUAL(notes.notes[0].text, "1");
	CU_ASSERT(notes.notes[NOTES_MAX - 2].is_notable);
}

static const struct suite_test tests[] = {
	{ "a full list keeps its notable notes",
	    a_full_list_keeps_its_notable_notes },
	{ "files are compared with the process",
	    files_are_compared_with_the_process },
	{ "removed variables get no syntax advice",
	    removed_variables_get_no_syntax_advice },
	{ "variables are checked", variables_are_checked },
};

SUITE_MAIN("effector-review", tests)

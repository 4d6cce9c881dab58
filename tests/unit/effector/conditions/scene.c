#include "tests/unit/effector/conditions/scene.h"

#include <dirent.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdarg.h>

#define TEXT_BYTES	16384

struct text_baseline text_baseline;
struct examination exam;

static char directory[] = "/tmp/effector-conditions.XXXXXX";
static json_t *kept;
static int opened[64];
static size_t opened_count;

static int
count_descriptors(void)
{
	DIR *list = opendir("/proc/self/fd");
	int count = 0;

	if (list == NULL)
		abort();
	while (readdir(list) != NULL)
		count++;
	closedir(list);
	return count;
}

static int
remove_entry(const char *path, const struct stat *status, int type,
    struct FTW *position)
{
	(void)status;
	(void)type;
	return position->level == 0 ? 0 : remove(path);
}

static void
release_scene(void)
{
	history_release(&exam);
	secret_set_free(&exam.secrets);
	exam = (struct examination){ .symptoms = { .error = "" } };
	json_decref(kept);
	while (opened_count > 0)
		close(opened[--opened_count]);
	if (nftw(directory, remove_entry, 8, FTW_DEPTH | FTW_PHYS) != 0)
		abort();
}

void
scene_make(void)
{
	static int descriptors;

	release_scene();
	if (descriptors != 0)
		CHECK(descriptors, count_descriptors());
	descriptors = count_descriptors();
	kept = json_array();
}

json_t *
keep(json_t *value)
{
	(void)json_array_append_new(kept, value);
	return value;
}

char *
print(const char *format, ...)
{
	static char texts[16][TEXT_BYTES];
	static unsigned int next;
	char *text = texts[next++ % ARRAY_SIZE(texts)];
	va_list arguments;

	va_start(arguments, format);
	str_vfmt(text, TEXT_BYTES, format, arguments);
	va_end(arguments);
	return text;
}

json_t *
parse(const char *text)
{
	char *copy = print("%s", text);
	json_t *value;

	for (char *at = copy; (at = strchr(at, '\'')) != NULL;)
		*at = '"';
	value = json_loads(copy, 0, NULL);
	CU_ASSERT_PTR_NOT_NULL_FATAL(value);
	return keep(value);
}

char *
path_to(const char *name)
{
	return print("%s/%s", directory, name);
}

char *
join(const json_t *words)
{
	char *text = print("%s", "");

	for (size_t i = 0; i < json_array_size(words); i++)
		str_add(text, TEXT_BYTES, "%s%s", i > 0 ? "|" : "",
		    json_string_value(json_array_get(words, i)));
	return text;
}

void
put_file(const char *name, const char *text)
{
	char *path = path_to(name), *slash = path + strlen(directory);
	FILE *stream;

	while ((slash = strchr(slash + 1, '/')) != NULL) {
		*slash = '\0';
		(void)mkdir(path, 0755);
		*slash = '/';
	}
	stream = fopen(path, "we");
	CU_ASSERT_PTR_NOT_NULL_FATAL(stream);
	fputs(text, stream);
	CHECK(0, fclose(stream));
}

int
open_in_scene(const char *name)
{
	int file = open(path_to(name), O_RDONLY | O_CLOEXEC);

	CU_ASSERT_FATAL(file != -1 && opened_count < ARRAY_SIZE(opened));
	return opened[opened_count++] = file;
}

int
main(int argc, char **argv)
{
	static const struct suite_test *const lists[] = { diagnosis_tests,
		files_tests, logs_tests, owners_tests, quotes_tests,
		settings_tests, NULL };
	int status;

	if (mkdtemp(directory) == NULL)
		return 1;
	status = vary_run("effector conditions", lists, argc, argv);
	release_scene();
	return rmdir(directory) == 0 ? status : 1;
}

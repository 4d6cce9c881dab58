/* The scene of the tests that vary one condition of the effector's parsers. */
#ifndef DROVER_TESTS_EFFECTOR_SCENE_H
#define DROVER_TESTS_EFFECTOR_SCENE_H

#include <unistd.h>

#include "effector/examine/examine.h"
#include "lib/json_get.h"
#include "lib/util.h"
#include "tests/unit/vary.h"

/* Like VARY(), for a decision whose result is a text. */
#define VARY_TEXT(expected, ...)					\
	(text_baseline.build(), (void)(__VA_ARGS__),			\
	    CHECK_TEXT(expected, text_baseline.describe()))
#define BASELINE_TEXT(expected, build, describe)			\
	(text_baseline = (struct text_baseline){ build, describe },	\
	    VARY_TEXT(expected, 0))

struct text_baseline {
	void		 (*build)(void);
	const char	*(*describe)(void);
};

extern struct text_baseline text_baseline;
extern struct examination exam;
extern const struct suite_test diagnosis_tests[], files_tests[], logs_tests[],
    owners_tests[], quotes_tests[], settings_tests[];

/* Release the last scene, and check that it has left no descriptor open. */
void	 scene_make(void);
/* Release a value together with the scene.  Returns the value. */
json_t	*keep(json_t *value);
/* Parse JSON that is written with single quotes.  The scene owns the result. */
json_t	*parse(const char *text);
/* These results stay valid during the next few calls. */
char	*print(const char *format, ...) __attribute__((format(printf, 1, 2)));
char	*path_to(const char *name);
/* Join the strings of an array with "|". */
char	*join(const json_t *words);
/* Create a file in the scene's directory, along with its parents. */
void	 put_file(const char *name, const char *text);
/* Open a file of the scene for reading, until the scene is released. */
int	 open_in_scene(const char *name);

#endif

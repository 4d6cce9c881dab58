/*
 * A simulated host for the effector's tests.  The linker redirects the calls
 * that would reach systemd, a container engine or a control group.  Processes
 * are real children of the test, whose files in /proc can be replaced.
 */
#ifndef DROVER_TESTS_EFFECTOR_HOST_H
#define DROVER_TESTS_EFFECTOR_HOST_H

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "effector/examine/examine.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/plan.h"
#include "tests/unit/suite.h"

#define ONSET_MS	INT64_C(1700000050000)
#define HOST_URL	"http://127.0.0.1:1"
/* Every user has this name, and the scratch directory as its home. */
#define HOST_USER	"ann"

struct host {
	/* The output of "systemctl show", "systemctl cat" and journalctl. */
	const char	*properties, *unit_text, *journal;
	/* A command that contains this text exits with status 1. */
	const char	*failing;
	/* The commands that were run, one on each line. */
	char		 commands[4096];
	/* The engine's description, with ' for ", or NULL if it has none. */
	const char	*container, *container_log;
	bool		 engine_is_down;
	struct occupant	 occupant;
	/* The name of a container whose GPUs a reload would take, or NULL. */
	const char	*exposed;
	/* This process has a network namespace of its own. */
	pid_t		 isolated;
	/* The body of any response from the server, with ' for ". */
	const char	*response;
	/* If set, only this path exists on the server. */
	const char	*served_path;
	/* If set, this runs in place of backend_restart(). */
	builtin_function *restart;
	/* The last result line of a step. */
	char		 report[512];
};

extern struct host host;
extern struct examination exam;
extern struct config_backend_entry host_backend;
extern const struct config host_config;
/* The state directory, which lasts for the whole program. */
extern char host_scratch[];

/* Kill the children, and reset all of the above.  Each case starts so. */
void	host_reset(void);
/* Start an idle child, which first calls "prepare" unless that is NULL. */
pid_t	host_spawn(void (*prepare)(void));
/* Start a child as the server of the examination. */
pid_t	host_spawn_server(void (*prepare)(void));
/* Start a child with a name, a parent and a space-separated command line. */
pid_t	host_spawn_as(pid_t parent, const char *command);
/* Start a stopped shell, which counts as a wrapper. */
pid_t	host_spawn_shell(void);
/* Replace a file in /proc or /sys for the code under test. */
void	host_put(const char *path, const char *text);
/* Replace /proc/PID/NAME.  Spaces in cmdline and environ become NULs. */
void	host_put_proc(pid_t pid, const char *name, const char *text);
void	host_put_stat(pid_t pid, char state, pid_t parent, int ticks);
/* Put a process in s.service of the current user's systemd instance. */
void	host_join_unit(pid_t pid);
/* Parse JSON that has ' for ".  Returns NULL for NULL. */
json_t	*host_json(const char *text);
/* Format a text.  It stays valid until host_reset(). */
const char *host_format(const char *format, ...)
	    __attribute__((format(printf, 1, 2)));

/* These take a path relative to the scratch directory. */
const char *host_path(const char *name);
/* Write a file, and create the directories above it. */
void	host_write(const char *name, const char *text);
/* Return the contents of a file, or "(missing)". */
const char *host_read(const char *name);
/* Remove a file or a tree, if it exists. */
void	host_remove(const char *name);

void	host_expect_text(const char *text, const char *expected,
	    const char *file, unsigned int line);
#define EXPECT_TEXT(text, expected)					\
	host_expect_text(text, expected, __FILE__, __LINE__)

#define CLUE(CAUSE, WEIGHT, survives_restart, topics, text, advice)	\
	{ DIAGNOSIS_##CAUSE, CLUE_##WEIGHT, survives_restart, topics, text, \
	    advice, .summary = "" }
#define NO_CLUE		{ .text = "" }
/*
 * Check that the examination has only this clue, or none if its text is empty.
 * "#" stands for the pid of the server, and "~" for the scratch directory.
 */
void	host_expect_clue(const struct clue *expected, const char *file,
	    unsigned int line);
#define EXPECT_CLUE(expected)	host_expect_clue(expected, __FILE__, __LINE__)

/* The tests of each file.  A list ends with an empty entry. */
#define HOST_SUITES(X)							\
	X(children) X(failure) X(family) X(files) X(history) X(network)	\
	X(owners) X(records) X(resources) X(stores) X(texts) X(tuning) X(units)
#define HOST_DECLARE(name)	extern const struct suite_test name##_tests[];
HOST_SUITES(HOST_DECLARE)

/* Declare a replacement for a function, and the original. */
#define WRAP(name)	extern __typeof__(name) __wrap_##name, __real_##name

#endif

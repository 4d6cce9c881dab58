/*
 * The examination of a server that has no fault.  It compares what is
 * configured and installed with what runs, and yields notes.  None of these
 * functions runs as root.
 */
#ifndef DROVER_EFFECTOR_REVIEW_H
#define DROVER_EFFECTOR_REVIEW_H

#include "effector/examine/examine.h"
#include "effector/note.h"

#define REVIEW_WORD_BYTES	256

/* What the review returns to root. */
struct review_result {
	struct note_list notes;
	/* The server's own variables that it lacks, separated by spaces. */
	char		 unset[1024];
};

struct review {
	struct examination	*exam;
	struct note_list	*notes;
	/* The environment of the server, as an object of strings. */
	json_t			*running;
	/* The assignment that counts for each variable in the files. */
	json_t			*written;
	/* The files have changed since the server started. */
	bool			 is_edited;
	/* The file that removes each variable with UnsetEnvironment. */
	json_t			*unset;
};

/* review.c */

void	review_run(struct examination *exam, struct review_result *result);
/* Format a variable as NAME=VALUE, or as NAME if its value is private. */
const char *review_format(char text[REVIEW_WORD_BYTES], const char *name,
	    const char *value);
#define ASSIGNMENT(name, value)						\
	review_format((char[REVIEW_WORD_BYTES]){ "" }, name, value)
/* Append the command that makes the server use its edited settings. */
void	review_advise_restart(const struct review *review,
	    struct server_note *note);

/* variables.c, which does no I/O. */

/* Return true if a variable is meant for a model server. */
bool	variables_concern_server(const char *name);
/* Note the running variables that are misspelt, invalid or harmful. */
void	variables_review(const struct review *review);
void	variables_list_unset(const struct review *review, char *text,
	    size_t size);

/* written.c, which does no I/O.  A scan may modify its text. */

/* Scan a unit file or a drop-in. */
void	written_scan_unit(struct review *review, const char *path, char *text);
/* Forget the assignments that a file which cannot be read may override. */
void	written_skip_file(struct review *review);
void	written_scan_environment(struct review *review, const char *path,
	    char *text);
void	written_scan_compose(struct review *review, const char *path,
	    const char *service, const char *text);
/* Note each scanned or configured setting that the server does not have. */
void	written_review(struct review *review);

#endif

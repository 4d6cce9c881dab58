/*
 * The diagnosis of a fault: its likeliest cause and the next action.  The
 * affected node makes it, and reports it with the finding; see
 * docs/dev/diagnosis.md.
 */
#ifndef DROVER_DETECT_DIAGNOSIS_H
#define DROVER_DETECT_DIAGNOSIS_H

#include <stdbool.h>
#include <stdint.h>

/* These are the sizes of the columns in the fault table. */
#define DIAGNOSIS_EXPLANATION_BYTES	448
#define DIAGNOSIS_ADVICE_BYTES		224
#define DIAGNOSIS_EVIDENCE_BYTES	560
#define DIAGNOSIS_SUMMARY_BYTES		101
#define DIAGNOSIS_KNOWN_ERROR_BYTES	48
#define DIAGNOSIS_QUOTATION_BYTES	256
#define DIAGNOSIS_CHANGE_BYTES		256
/* A summary of this length fits one line of the overview at 80 columns. */
#define DIAGNOSIS_LINE_LENGTH		68
/* This text becomes part of a plan's reason. */
#define DIAGNOSIS_RESTORES_BYTES	384

enum diagnosis_cause {
	/* The fault is not diagnosed, or its node runs an older version. */
	DIAGNOSIS_NONE,
#define DIAGNOSIS(NAME, word, help)	DIAGNOSIS_##NAME,
#include "detect/health/diagnoses.def"
#undef DIAGNOSIS
	DIAGNOSIS_CAUSES
};

/* These numbers are sent between nodes. */
enum clue_weight {
	CLUE_CONTEXT,	/* is reported, but never named as the cause */
	CLUE_LIKELY,	/* describes the failure without explaining it */
	CLUE_STRONG,
	CLUE_CERTAIN
};

/* A zeroed struct means that there is no diagnosis. */
struct diagnosis {
	enum diagnosis_cause cause;
	/* The evidence shows that a restart cannot remove the cause. */
	bool	restart_is_useless;
	/*
	 * The likeliest cause is a change of tuning settings or resource
	 * limits, whose former values drover can restore.
	 */
	bool	blames_settings;
	/* The server has no process, so starting it would disrupt nothing. */
	bool	is_dead;
	/* The texts are for people, and may be empty. */
	char	explanation[DIAGNOSIS_EXPLANATION_BYTES];
	char	advice[DIAGNOSIS_ADVICE_BYTES];
	/* Further clues, the changes, and what was checked. */
	char	evidence[DIAGNOSIS_EVIDENCE_BYTES];
	/* With blames_settings, the values that a plan would restore. */
	char	restores[DIAGNOSIS_RESTORES_BYTES];
	/* A digest of those values, or 0 in an older stored diagnosis. */
	int64_t	offer;

	/* A diagnosis that was stored before 0.13.1 lacks the following. */
	enum clue_weight weight;
	/* The cause in one clause, which names the changed setting if any. */
	char	summary[DIAGNOSIS_SUMMARY_BYTES];
	/* The name of the catalogue's row for the server's error. */
	char	known_error[DIAGNOSIS_KNOWN_ERROR_BYTES];
	/* That error without secrets, prompts or surrounding quotes. */
	char	quotation[DIAGNOSIS_QUOTATION_BYTES];
	/* The suspected changes, such as "-c changed from 1 to 2 at 14:02". */
	char	change[DIAGNOSIS_CHANGE_BYTES];
	/* The backend, such as "n1/ollama", if it is not the fault's target. */
	char	server[64];
};

bool	diagnosis_is_same(const struct diagnosis *one,
	    const struct diagnosis *other);
const char *diagnosis_word(enum diagnosis_cause cause);
/* Look up a word.  That of a newer version yields DIAGNOSIS_ERROR. */
enum diagnosis_cause diagnosis_find(const char *word);

#endif

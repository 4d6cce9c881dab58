/* The display form of a state: a word, a symbol and a colour. */
#ifndef DROVER_UI_SIGN_H
#define DROVER_UI_SIGN_H

#include <drover/rows.h>

#include "draw/grid.h"

struct sign {
	const char	*word;
	enum glyph	 glyph;
	enum role	 role;
};

/* The dictionaries of the core schema, in its order. Only some have signs. */
enum sign_set {
#define DICTIONARY(name, NAME)	SIGN_##NAME,
	DROVER_DICTIONARIES(DICTIONARY)
#undef DICTIONARY
};

/* Return the sign for a value of a dictionary, or "?" for an unknown value. */
struct sign sign_of(enum sign_set set, unsigned int value);
/* Return the sign for a reply code: "done" or "refused". */
struct sign sign_reply(int64_t number);
struct sign sign_severity(unsigned int severity);

/* Draw the symbol and the word. Returns the number of columns used. */
int	sign_draw(struct sign sign, struct grid *grid, int y, int x,
	    int columns);

/* The state of a model that runs on the CPU against the operator's wishes. */
#define SIGN_ON_CPU	((struct sign){"on CPU", GLYPH_WARNING, ROLE_WARNING})
/* Return that sign, with "partly" if a share of the model is on the GPU. */
struct sign sign_on_cpu(double gpu_share);

#endif

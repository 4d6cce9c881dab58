/* Compare words, to suggest what a user meant. */
#ifndef DROVER_LIB_SPELLING_H
#define DROVER_LIB_SPELLING_H

/*
 * Return the optimal string alignment distance: the number of insertions,
 * deletions, substitutions and adjacent swaps that turn left into right.
 * Returns SPELLING_UNLIKE if either is longer than 40 characters.
 */
#define SPELLING_UNLIKE	1000
unsigned int spelling_distance(const char *left, const char *right);

/* The same, but return SPELLING_UNLIKE if a typing error is implausible. */
unsigned int spelling_typos(const char *typed, const char *word);

#endif

/* Interactive prompts. They are printed to standard error. */
#ifndef DROVER_CTL_PERSON_H
#define DROVER_CTL_PERSON_H

#include <stdbool.h>
#include <stddef.h>

/* Return true if standard input and standard error are terminals. */
bool	person_is_there(void);

/* Prompt for a line and trim its white space. Returns false at end of input. */
bool	person_line(const char *question, char *line, size_t size);
/* Ask a yes/no question. An empty line or end of input means no. */
bool	person_agrees(const char *question);

/* Return SUDO_USER or the user's name. It is valid until the next call. */
const char *person_name(void);

#endif

/* The properties of a server's definition, whatever it was parsed from. */
#ifndef DROVER_TESTS_FUZZ_DEFINITION_H
#define DROVER_TESTS_FUZZ_DEFINITION_H

#include <jansson.h>

/* Abort if a state of server_state.h shows too much or cannot be recorded. */
void	definition_check(const json_t *state);

#endif

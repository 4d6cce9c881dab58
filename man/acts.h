/*
 * Generates the mdoc(7) reference for operator actions in the management API.
 */
#ifndef DROVER_MAN_ACTS_H
#define DROVER_MAN_ACTS_H

/* Print each action with its required role and body fields. */
void	acts_print(void);
/* Print the body fields that all actions accept. */
void	acts_print_common(void);
/* Print the fields of each shared state row, as returned by the API. */
void	acts_print_rows(void);
/* Print the size and time limits of the shared state. */
void	acts_print_bounds(void);

#endif

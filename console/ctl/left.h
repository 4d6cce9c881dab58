/*
 * When a node is removed, list the accounts, tokens, keys and invitations that
 * its users created, with the commands that revoke them.
 */
#ifndef DROVER_CTL_LEFT_H
#define DROVER_CTL_LEFT_H

#include "options.h"
#include "session.h"

/* Print the list for the nodes named on the command line to standard error. */
void	left_report(struct session *session, const struct ctl_options *options);

#endif

/*
 * Serves one request from log_request.h in a separate process, with the
 * connection as standard input and output:
 *	drover-effector --log STATE CONFIGURATION|-
 */
#ifndef DROVER_EFFECTOR_LOG_MAIN_H
#define DROVER_EFFECTOR_LOG_MAIN_H

/* Entry point for --log.  Does not return. */
void	log_main(int argc, char **argv) __attribute__((noreturn));

#endif

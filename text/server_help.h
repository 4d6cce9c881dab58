/* Advice for users who have no model server yet, or who try to name one. */
#ifndef DROVER_TEXT_SERVER_HELP_H
#define DROVER_TEXT_SERVER_HELP_H

#include <stdbool.h>

/* For a program that was given a server's address instead of droverd's. */
#define SERVER_HELP_ADDRESS	"drover needs no model server's address: it " \
	"finds those on this machine, and \"droverctl host add NAME " \
	"HOST:PORT\" adds another"

/* Paragraphs on where drover looks and how to name a server, then NULL. */
extern const char *const server_help_paragraphs[];

/* Return true if a word is a URL, HOST:PORT, an IPv4 address or "localhost". */
bool	server_help_is_address(const char *word);

#endif

#include "server_help.h"

#include <arpa/inet.h>
#include <string.h>

const char *const server_help_paragraphs[] = {
	"Unless backend.discover is off, drover keeps looking among this "
	"machine's processes, and on the default ports of 127.0.0.1, such as "
	"11434 for Ollama and 8080 for llama.cpp.",
	"If the server is on this machine, start it, or list it under "
	"\"backends\" in drover.conf(5).",
	"If it is on another machine, run: droverctl host add NAME HOST:PORT",
	NULL
};

bool
server_help_is_address(const char *word)
{
	const char *port = strrchr(word, ':');
	struct in_addr address;

	if (strstr(word, "://") != NULL || strcmp(word, "localhost") == 0 ||
	    inet_pton(AF_INET, word, &address) == 1)
		return true;
	/* A slash before the colon indicates a path. */
	if (port == NULL || word + strcspn(word, "/") < port)
		return false;
	port++;
	return strcspn(port, "/") > 0 &&
	    strspn(port, "0123456789") == strcspn(port, "/");
}

/*
 * Recognizes model servers and their child processes by executable and command
 * line.  The collector and the effector both rely on this one table.
 */
#ifndef DROVER_COLLECT_PROGRAM_H
#define DROVER_COLLECT_PROGRAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/enums.h>

#define PROGRAM_LINE_BYTES	8192

enum program_role {
	PROGRAM_UNKNOWN,
	PROGRAM_SERVER,
	PROGRAM_RUNNER,		/* a child of Ollama that runs one model */
	PROGRAM_HELPER		/* a child that never works on requests */
};

struct program_info {
	enum program_role	 role;
	/*
	 * The kind of server.  For a runner, this is LLAMA_SERVER or OLLAMA,
	 * depending on which program it runs.
	 */
	enum drover_backend_kind kind;
	uint16_t		 port;		/* from --port, or 0 */
	uint16_t		 default_port;
	/* Processes that the server did not start do part of its work. */
	bool			 distributed;
};

/* A command line.  Each argument is followed by a NUL. */
struct program_line {
	size_t	length;
	char	bytes[PROGRAM_LINE_BYTES];
};

/* Read the command line of a process.  Returns false if it has none. */
bool	program_line_read(struct program_line *line, int pid);
/* Return the argument after the given one, or NULL at the end. */
const char *program_line_next(const struct program_line *line,
	    const char *argument);
/* Return the value of "OPTION VALUE" or "OPTION=VALUE", or NULL. */
const char *program_line_option(const struct program_line *line,
	    const char *option);
/* Return the name of the program, or of the Python script or module. */
const char *program_line_name(const struct program_line *line);
/* Parse a port number.  Returns 0 if text is NULL or not a port. */
uint16_t program_parse_port(const char *text);

/* Classify a command line.  executable is a path, or "" if unknown. */
struct program_info program_classify(const struct program_line *line,
	    const char *executable);
/* Classify a process.  A llama-server that Ollama started is a runner. */
struct program_info program_of_process(int pid);
/* Return true if the program can be the server of a backend of this kind. */
bool	program_serves(const struct program_info *program,
	    enum drover_backend_kind kind);

#endif

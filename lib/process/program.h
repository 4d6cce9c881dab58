/*
 * Locate the programs of the child processes.  Unless a directory is given,
 * search the caller's own directory (a build tree), then the sbin and libexec
 * directories relative to it, and finally the compiled-in libexec directory.
 */
#ifndef DROVER_PROCESS_PROGRAM_H
#define DROVER_PROCESS_PROGRAM_H

#define PROGRAM_PATH_BYTES	4096

/*
 * Store the path in a buffer of PROGRAM_PATH_BYTES.  directory may be NULL.
 * Returns 0, or -ENAMETOOLONG with an empty path, which cannot be executed.
 */
int	program_path(const char *directory, const char *program, char *path);

#endif

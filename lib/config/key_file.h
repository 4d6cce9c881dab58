/*
 * Reads the API key for another server from a file.  The configuration holds
 * only the path, and each process reads the file itself.
 */
#ifndef DROVER_CONFIG_KEY_FILE_H
#define DROVER_CONFIG_KEY_FILE_H

#define KEY_FILE_BYTES	1024

/*
 * Read the first word of the file into "key". An empty path yields an empty
 * key. Returns 0, or a negative errno with "key" empty: -ENODATA if there is no
 * word, -EBADMSG if it is not valid in a header, or -EMSGSIZE if it is too
 * long.
 */
int	key_file_read(const char *path, char key[KEY_FILE_BYTES]);
/*
 * Read the start of a file without its byte order mark, converting UTF-16.
 * Returns 0, or a negative errno with "text" empty.
 */
int	key_file_read_text(const char *path, char text[KEY_FILE_BYTES]);

#endif

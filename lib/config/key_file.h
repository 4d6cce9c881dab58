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
 * word, -EBADMSG if it cannot be a key, -EMSGSIZE if it is too long, or an
 * error of text_file_load().
 */
int	key_file_read(const char *path, char key[KEY_FILE_BYTES]);
/* Read the whole first line instead, because a password may contain spaces. */
int	key_file_read_password(const char *path, char password[KEY_FILE_BYTES]);
/* Describe an error of those functions. */
const char *key_file_strerror(int error);

#endif

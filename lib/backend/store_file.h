/*
 * Opens files in a model store without following symbolic links, for a process
 * that has more rights than the store's owner.  "path" is relative to
 * "directory".  The functions block, and return a descriptor or a negative
 * errno.
 */
#ifndef DROVER_BACKEND_STORE_FILE_H
#define DROVER_BACKEND_STORE_FILE_H

/*
 * Return an O_PATH descriptor.  A link as the last component is returned
 * itself.  Fails with -ENOTDIR at any other link, and with -EINVAL at "..".
 */
int	store_file_find(int directory, const char *path);
/* Open a regular file for reading.  Fails with -EINVAL for any other type. */
int	store_file_open(int directory, const char *path);

#endif

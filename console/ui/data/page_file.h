/* Locate the source file of a manual page. */
#ifndef DROVER_UI_PAGE_FILE_H
#define DROVER_UI_PAGE_FILE_H

#include <stddef.h>

/*
 * Find the file for "name(section)", or for "name" in any section. The name
 * comes from a page or from the user, so it is rejected if it contains a slash
 * or starts with a dash. Returns 0, -EINVAL or -ENOENT.
 */
int	page_file_find(const char *page, char *path, size_t size);

#endif

/* Client interface to the recorder, for programs that read its files. */
#ifndef DROVER_STORE_RECORDER_CLIENT_H
#define DROVER_STORE_RECORDER_CLIENT_H

/*
 * Ask the recorder to write all buffered series rows, and wait at most
 * wait_ms.  directory is the runtime directory.  Returns 0, -ECONNREFUSED or
 * -ENOENT if no recorder is running, -ETIMEDOUT, or the recorder's error.
 */
int	recorder_flush(const char *directory, int wait_ms);

#endif

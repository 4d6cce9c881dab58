#include "process/child_configuration.h"
#include "process/memory.h"
#include "recorder/recorder.h"

int
main(int argc, char **argv)
{
	struct child_options options;
	struct config *config;
	bool attended;

	/*
	 * Skip memory_settle(): large buffers are rare, so mmap() suits them.
	 */
	memory_begin();
	config = child_begin("recorder", "parent", argc, argv, &options,
	    &attended);
	return recorder_run(&options, config, attended);
}

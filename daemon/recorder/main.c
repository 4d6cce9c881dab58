/* drover-recorder's entry point; see recorder/recorder.h. */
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
	 * Never call memory_settle(): large buffers are rare and can be
	 * unmapped.
	 */
	memory_begin();
	config = child_begin("recorder", "parent", argc, argv, &options,
	    &attended);
	return recorder_run(&options, config, attended);
}

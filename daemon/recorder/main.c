/* drover-recorder: see recorder/recorder.h. */
#include "process/child_configuration.h"
#include "process/memory.h"
#include "recorder/recorder.h"

int
main(int argc, char **argv)
{
	struct child_options options;
	struct config *config;
	bool attended;

	/* For good: what is large here is rare, and goes back at once. */
	memory_begin();
	config = child_begin("recorder", "parent", argc, argv, &options,
	    &attended);
	return recorder_run(&options, config, attended);
}

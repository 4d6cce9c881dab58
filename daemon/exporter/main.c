/* drover-exporter's entry point; see exporter/exporter.h. */
#include <curl/curl.h>

#include "exporter/exporter.h"
#include "process/child_configuration.h"
#include "process/log.h"

int
main(int argc, char **argv)
{
	struct child_options options;
	struct config *config;
	bool attended;

	config = child_begin("exporter", "recorder", argc, argv, &options,
	    &attended);
	if (curl_global_init(CURL_GLOBAL_DEFAULT) != 0)
		fatal(1, "cannot initialize libcurl");
	return exporter_run(&options, config, attended);
}

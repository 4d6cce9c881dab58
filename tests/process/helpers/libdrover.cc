/* Check that a C++ program can use libdrover and its fault rows. */
#include <cstdio>
#include <cstring>

#include <drover/segment.h>

int
main(int argc, char **argv)
{
	char path[4096];
	drover_segment *segment;
	int error = drover_segment_path(argc > 1 ? argv[1] : nullptr, "core",
	    path, sizeof(path));
	drover_fault_row row = {};

	if (error == 0)
		error = drover_segment_attach(&segment, path);
	if (error != 0) {
		std::fprintf(stderr, "%s: %s\n", path, std::strerror(-error));
		return 1;
	}
	std::printf("%zu\n", sizeof(row.class_));
	drover_segment_detach(segment);
	return 0;
}

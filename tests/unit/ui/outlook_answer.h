/* A sample response to a capacity request, for the cluster in fixture.h. */
#ifndef DROVER_TESTS_UI_OUTLOOK_ANSWER_H
#define DROVER_TESTS_UI_OUTLOOK_ANSWER_H

#define OUTLOOK_DISK							\
	"{\"resource\":\"disk\",\"node\":\"n03\",\"unit\":\"bytes\","	\
	"\"now\":8.6e11,\"peak\":1.17e12,\"peak_low\":1.1e12,"		\
	"\"peak_high\":1.25e12,\"limit\":1.02e12,\"size\":1.074e12,"	\
	"\"reached\":1795492800000000000,"				\
	"\"earliest\":1795431600000000000,\"need\":1.58e11,"		\
	"\"need_high\":2.42e11,\"history_seconds\":2419200,"		\
	"\"ahead_seconds\":604800}"
#define OUTLOOK_ANSWER							\
	"{\"time_ns\":1795219927000000000,\"in_seconds\":604800,"	\
	"\"least_history_seconds\":259200,\"nodes_short_history\":1,"	\
	"\"first\":" OUTLOOK_DISK ",\"resources\":["			\
	"{\"resource\":\"tokens\",\"unit\":\"per_s\",\"now\":950.4,"	\
	"\"peak\":1830,\"peak_low\":1610,\"peak_high\":2240,"		\
	"\"ahead_seconds\":604800},"					\
	"{\"resource\":\"slots\",\"unit\":\"count\",\"now\":11,"	\
	"\"peak\":21.5,\"peak_low\":19,\"peak_high\":26.2,\"limit\":24," \
	"\"size\":24,\"earliest\":1795600800000000000,\"need\":0,"	\
	"\"need_high\":3,\"ahead_seconds\":604800,"			\
	"\"curve\":{\"step_seconds\":86400,"				\
	"\"past\":[14,16,null,17,8,7,18],\"low\":[16,17,17,17,6,5,18],"	\
	"\"expected\":[18,19,20,20,9,8,21],"				\
	"\"high\":[20,22,23,24,13,12,26]}},"				\
	"{\"resource\":\"memory\",\"node\":\"n\\u001b[2J\","		\
	"\"unit\":\"percent\",\"now\":41,\"limit\":97,\"size\":100,"	\
	"\"ahead_seconds\":0},"						\
	"{\"resource\":\"memory\",\"node\":\"n04\","			\
	"\"unit\":\"percent\",\"now\":12,\"limit\":97,\"size\":100},"	\
	OUTLOOK_DISK "]}"

#endif

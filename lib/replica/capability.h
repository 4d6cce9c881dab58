/*
 * The capabilities in which the replicas of a model can differ.  Each is a bit
 * of a mask and a column of the model table, and is named as in Ollama's API.
 */
#ifndef DROVER_REPLICA_CAPABILITY_H
#define DROVER_REPLICA_CAPABILITY_H

#define MODEL_CAPABILITIES(CAPABILITY)					\
	CAPABILITY(TOOLS, tools, 0x01)					\
	CAPABILITY(VISION, vision, 0x02)				\
	CAPABILITY(EMBEDDING, embedding, 0x04)				\
	CAPABILITY(THINKING, thinking, 0x08)				\
	CAPABILITY(DIMENSIONS, dimensions, 0x10)

enum model_capability {
#define CAPABILITY(NAME, name, bit)	MODEL_##NAME = (bit),
	MODEL_CAPABILITIES(CAPABILITY)
#undef CAPABILITY
};

#endif

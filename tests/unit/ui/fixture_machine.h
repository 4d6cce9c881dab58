/*
 * The commonest setup: one machine with one GPU, Ollama 0.33 and direct
 * clients.  The rows have the form in which droverd publishes them, so a direct
 * request has no attempts, and a running one has no client.
 */
#ifndef DROVER_TESTS_UI_FIXTURE_MACHINE_H
#define DROVER_TESTS_UI_FIXTURE_MACHINE_H

#include "stage.h"

enum machine_scene {
	/* qwen3:14b and gemma3 are loaded, and earlier requests have ended. */
	MACHINE_IDLE,
	/* qwen3:14b writes a response, and gemma3 reads a prompt. */
	MACHINE_BUSY,
	/* gemma3 cannot load (fault 11), and plan 12 awaits approval. */
	MACHINE_BROKEN,
	MACHINE_SCENES
};

/* Open the first screen at FIXTURE_NOW_NS.  Close it with stage_close(). */
void	machine_open(struct stage *stage, enum machine_scene scene, int width,
	    int height, enum glyph_mode mode);
/* Remove the GPU, so that the models run on the CPU. */
void	machine_remove_gpu(struct stage *stage);

#endif

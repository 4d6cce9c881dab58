/*
 * A degraded test cluster, seen from member n2.  n1 is the leader, n2 has a
 * fault with a plan, n3 is suspect, n4 is down and n5 is drained.  A second
 * variant adds any number of healthy nodes.
 */
#ifndef DROVER_TESTS_UI_CLUSTER_H
#define DROVER_TESTS_UI_CLUSTER_H

#include "stage.h"

#define CLUSTER_NODES	5

/* Like stage_open(), but with this cluster.  Close it with stage_close(). */
void	cluster_open(struct stage *stage, int width, int height,
	    enum glyph_mode mode);
/*
 * Open a cluster of this size, with a backend, a model and four devices per
 * node.
 */
void	cluster_open_large(struct stage *stage, int nodes);
/* Advance one second and change the metrics of the nodes that are up. */
void	cluster_go_on(struct stage *stage);

/* Return a member's row, which the test may modify. */
struct drover_member_row *cluster_member(struct stage *stage,
	    const char *name);
struct drover_node_row *cluster_node(struct stage *stage, const char *name);

#endif

/* Add the rows of a healthy cluster to the stage of asked.h. */
#ifndef DROVER_TESTS_UI_FIXTURE_REPLICAS_H
#define DROVER_TESTS_UI_FIXTURE_REPLICAS_H

/* Add a loaded model, with its route, to the node of this number. */
void	add_replica(const char *name, int node);
/* Add a node with a GPU and a server of llama3:70b.  n1 is the leader. */
void	add_node(int number, int voters);
/* Add a model's traffic at n1, in requests and tokens per second. */
void	add_queue(const char *name, double requests, double tokens);

#endif

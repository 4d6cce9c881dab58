/* The backends and models of the cluster, as given to schedule_table(). */
#ifndef DROVER_SCHEDULE_TABLE_H
#define DROVER_SCHEDULE_TABLE_H

#include <stdbool.h>
#include <stdint.h>

#include <drover/enums.h>

#include "replica/model_name.h"
#include "replica/weights.h"

#define SCHEDULE_NAME_BYTES	64	/* node or backend name, with NUL */

/* Bit mask of backend kinds, which differ in the requests that they support. */
#define SCHEDULE_OLLAMA		1u
#define SCHEDULE_LLAMA_SERVER	2u
#define SCHEDULE_ANY		(SCHEDULE_OLLAMA | SCHEDULE_LLAMA_SERVER)

/* The extent of a confirmed hang, according to the fault backend.stuck. */
enum schedule_hang {
	SCHEDULE_HANGS_NOT,
	/* One engine is hung; the others may work. */
	SCHEDULE_HANGS_PARTLY,
	/* The whole backend is hung. */
	SCHEDULE_HANGS
};

/* The requests that stick to a backend because it has served similar ones. */
enum schedule_affinity {
	SCHEDULE_DRAWS_PROMPTS,	/* chats, and prompts with the same prefix */
	SCHEDULE_DRAWS_CHATS,
	SCHEDULE_DRAWS_NONE
};

/* How deeply a backend sleeps.  The one with the lowest value is woken. */
enum schedule_sleep {
	SCHEDULE_AWAKE,
	SCHEDULE_WAKING,
	SCHEDULE_STOPPED,
	SCHEDULE_SUSPENDED,	/* its whole node is asleep */
	/* A plan is restarting it.  Requests wait for it as a last resort. */
	SCHEDULE_RESTARTING
};

/* Whether a backend that does not respond is likely to come back. */
enum schedule_outlook {
	SCHEDULE_PRESENT,	/* it responds, or sleeps */
	SCHEDULE_LOST,
	SCHEDULE_STARTING,
	/* Its container was stopped or removed, perhaps to be recreated. */
	SCHEDULE_REMOVED,
	/* It was stopped or taken out of service, or a restart cannot help. */
	SCHEDULE_GONE
};

/*
 * A backend in the cluster table.  The router counts the load of local
 * backends itself.
 */
struct schedule_backend {
	char		node[SCHEDULE_NAME_BYTES];
	char		name[SCHEDULE_NAME_BYTES];
	char		zone[SCHEDULE_NAME_BYTES];
	unsigned int	kind;		/* e.g. SCHEDULE_OLLAMA */
	bool		in_service;	/* up and reachable */
	enum schedule_sleep sleep;	/* if in service */
	enum schedule_outlook outlook;
	bool		starting;	/* in service, but not yet ready */
	/* Reached directly, even if on another host. */
	bool		is_local;
	bool		draining; /* draining; accepts only pinned requests */
	/*
	 * The backend is another cluster, which is used as a last resort.  All
	 * its models share its slots.
	 */
	bool		in_remote_cluster;
	/*
	 * The backend is not responding, so the state of its models is unknown.
	 */
	bool		silent;
	/* A canary failed, so other backends are preferred. */
	bool		doubtful;
	/*
	 * The backend is hung or producing garbage.  Other backends are
	 * preferred, and its requests are moved to them.
	 */
	bool		unhealthy;
	enum schedule_hang hang;
	/* These are the backend table's columns of the same names. */
	bool		hosted, suspended, repairing, repairable;
	unsigned int	slots;		/* 0 if unknown */
	/* A request that needs a load holds up those for the loaded models. */
	bool		loads_in_order;
	/* To load a model, the server may stop one that has requests. */
	bool		evicts_busy;
	/* The server's own counts of its requests, or 0. */
	unsigned int	running, waiting;
	double		memory_free;	/* bytes available for models, or NaN */
	/* Time of the last successful canary, or INT64_MIN. */
	int64_t		canary_ms;
	int64_t		doubt_ms;	/* when the failed canary was sent */
};

/* What the shared state says about the embeddings of a name. */
enum schedule_record {
	SCHEDULE_UNRECORDED,	/* the scheduler chooses the weights */
	SCHEDULE_UNCONTESTED,	/* there is only one replica */
	SCHEDULE_RECORDED,
	SCHEDULE_UNREAD		/* the state is not available */
};

/* A model on a backend. */
struct schedule_model {
	char		name[MODEL_NAME_BYTES];
	uint32_t	backend;	/* index into the backends array */
	bool		loaded;
	/* Do not load the model on this backend again. */
	bool		leaving;
	/* The backend's node has judged the model hung. */
	bool		hung;
	bool		damaged;	/* it has the fault model.damaged */
	/* Some of it runs on the CPU, although the server has a GPU. */
	bool		is_off_gpu;
	enum schedule_affinity draws;
	struct replica_identity identity;
	/* It is enough to set these two for one replica of a name. */
	enum schedule_record record;
	struct replica_identity recorded;
	const char	*id_part;	/* see model_name_join(), or NULL */
	/* Masks of enum model_capability. */
	unsigned int	supports, unsupported;
	bool		cloud;		/* a remote service runs the model */
	/* The value to assume until schedule_set_models_max() is called. */
	uint16_t	models_max;
	uint32_t	context_limit;	/* see model.def; 0 if unknown */
	uint32_t	context_shared;	/* by all slots; see pool.h */
	double		size;		/* bytes of memory, or NaN */
	/* Context size of the loaded model in tokens, or 0. */
	unsigned int	context;
	unsigned int	slots;		/* see route.def; 0 if unknown */
	/*
	 * For a remote backend, the following fields hold the values that its
	 * router publishes in the route table.  For a local backend, they hold
	 * the values of previous router processes.
	 */
	unsigned int	limit;		/* 0 if unknown */
	enum drover_limit limited_by;
	unsigned int	in_flight;
	bool		open;		/* the circuit breaker is open */
	bool		half_open;
};

#endif

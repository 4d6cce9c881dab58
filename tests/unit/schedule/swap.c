/* Tests of loading a model on backends that have room for only one. */
#include <errno.h>
#include <string.h>

#include "../suite.h"
#include "bed.h"
#include "schedule/internal.h"

static const char *const names[] = { "one", "two", "rare" };
static struct bed bed;

/* Backend "a" has the first model loaded, and "b" the second. */
static void
make(double memory_free)
{
	uint32_t i;

	bed_make(&bed, 2);
	bed.model_count = 6;
	for (i = 0; i < 6; i++) {
		bed.models[i] = (struct schedule_model){
			.backend = i / 3, .size = 1e9, .loaded = i % 4 == 0
		};
		snprintf(bed.models[i].name, sizeof(bed.models[i].name), "%s",
		    names[i % 3]);
		bed.backends[i / 3].memory_free = memory_free;
	}
	bed_take(&bed);
}

static char
ask(struct ticket *ticket, int model)
{
	*ticket = bed_ticket();
	ticket->model = names[model];
	(void)bed_ask(&bed, ticket);
	return ticket->result.backend[0];
}

static void
end(struct ticket *ticket)
{
	(void)bed_end(&bed, ticket, TICKET_DONE, false);
}

static void
least_popular_model_is_evicted(void)
{
	struct ticket ticket;
	int i, popular;

	for (popular = 0; popular < 2; popular++) {
		make(0);
		for (i = 0; i < 20; i++) {
			(void)ask(&ticket, i < 15 ? popular : !popular);
			end(&ticket);
		}
		CU_ASSERT_EQUAL(ask(&ticket, 2), 'b' - popular);
		end(&ticket);
		bed_free(&bed);
	}
}

static void
swap_waits_for_idle_model_but_not_forever(void)
{
	struct ticket one, two, rare;
	int idle;

	for (idle = 0; idle < 2; idle++) {
		make(0);
		(void)ask(&one, 0);
		(void)ask(&two, 1);
		(void)ask(&rare, 2);
		CU_ASSERT_PTR_NULL(schedule_next(bed.schedule,
		    bed.now_ms += 1000));
		if (idle)
			end(&two);
		CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule,
		    bed.now_ms += idle ? 100 : 20000), &rare);
		CU_ASSERT_EQUAL(rare.state, TICKET_RUNS);
		CU_ASSERT(!idle || rare.result.backend[0] == 'b');
		end(&one);
		end(&two);
		end(&rare);
		bed_free(&bed);
	}
}

static void
evicted_model_gets_no_request_before_next_table(void)
{
	struct ticket one, two, rare;

	make(0);
	(void)ask(&one, 0);
	CU_ASSERT_EQUAL(ask(&rare, 2), 'b');
	(void)ask(&two, 1);
	CU_ASSERT_EQUAL(two.state, TICKET_WAITS);
	end(&one);
	end(&two);
	end(&rare);
	bed_free(&bed);
}

static void
response_proves_swap_before_table_does(void)
{
	struct ticket one, two, rare;

	make(0);
	(void)ask(&one, 0);
	(void)ask(&rare, 2);
	ticket_began(bed.schedule, &rare, bed.now_ms);
	bed_take(&bed);
	CU_ASSERT_EQUAL(ask(&two, 2), 'b');
	CU_ASSERT_PTR_EQUAL(strstr(two.result.why, "loaded, "), two.result.why);
	end(&two);
	(void)ask(&two, 1);
	CU_ASSERT_EQUAL(two.state, TICKET_WAITS);
	end(&two);
	end(&one);
	end(&rare);
	bed_free(&bed);
}

/* Its client left while "rare" was loading, and it was evicted later. */
static void
finished_load_no_longer_attracts_requests(void)
{
	struct ticket one, two, rare;

	make(0);
	(void)ask(&one, 0);
	(void)ask(&rare, 2);
	(void)bed_end(&bed, &rare, TICKET_LEFT, false);
	bed.models[5].loaded = true;
	bed.models[4].loaded = false;
	bed_take(&bed);
	bed.models[5].loaded = false;
	bed.models[4].loaded = true;
	bed_take(&bed);
	(void)ask(&two, 1);
	(void)ask(&rare, 2);
	CU_ASSERT_EQUAL(rare.state, TICKET_WAITS);
	end(&rare);
	end(&one);
	end(&two);
	bed_free(&bed);
}

/* Main memory is plentiful, but the GPU holds only one model. */
static void
eviction_shows_that_nothing_more_fits(void)
{
	struct ticket busy[3], rare;
	int i;

	make(1e11);
	rare = bed_ticket();
	rare.model = "rare";
	rare.pin_backend = "b";
	(void)bed_ask(&bed, &rare);
	bed.models[4].loaded = false;
	bed.models[5].loaded = true;
	bed_take(&bed);
	for (i = 0; i < 3; i++)
		(void)ask(&busy[i], 0);
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms += 5000));
	for (i = 2; i >= 0; i--)
		end(&busy[i]);
	end(&rare);
	bed_free(&bed);
}

/* No eviction has shown yet that the backends hold only one model. */
static void
first_load_spares_popular_model(void)
{
	struct ticket ticket;
	int i, popular;

	for (popular = 0; popular < 2; popular++) {
		make(1e11);
		for (i = 0; i < 5; i++) {
			(void)ask(&ticket, popular);
			end(&ticket);
		}
		CU_ASSERT_EQUAL(ask(&ticket, 2), 'b' - popular);
		end(&ticket);
		bed_free(&bed);
	}
}

/* Both backends are busy, and only "b" is known to be full. */
static void
load_beside_busy_model_waits_briefly(void)
{
	struct ticket one, two, rare;
	int idle;

	for (idle = 0; idle < 2; idle++) {
		make(0);
		bed.backends[0].memory_free = 1e11;
		bed_take(&bed);
		(void)ask(&one, 0);
		(void)ask(&two, 1);
		(void)ask(&rare, 2);
		if (idle)
			end(&two);
		CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule,
		    bed.now_ms += idle ? 100 : 3100), &rare);
		CU_ASSERT_EQUAL(rare.result.backend[0], idle ? 'b' : 'a');
		end(&one);
		end(&two);
		end(&rare);
		bed_free(&bed);
	}
}

/* Only "b" is known to hold a single model when a load begins on "a". */
static void
risky_load_pauses_loaded_model_briefly(void)
{
	struct ticket one, two, rare;

	make(0);
	bed.backends[0].memory_free = 1e11;
	bed_take(&bed);
	(void)ask(&one, 0);
	CU_ASSERT_EQUAL(ask(&rare, 2), 'b');
	ticket_began(bed.schedule, &rare, bed.now_ms);
	end(&one);
	CU_ASSERT_EQUAL(ask(&two, 1), 'a');
	(void)ask(&one, 0);
	CU_ASSERT_EQUAL(one.state, TICKET_WAITS);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms += 10000),
	    &one);
	CU_ASSERT_EQUAL(one.result.backend[0], 'a');
	end(&one);
	end(&two);
	end(&rare);
	bed_free(&bed);
}

/* A request that ends without a stream must end its load too. */
static void
load_ends_with_its_request(void)
{
	const struct sched_route *route;
	struct ticket rare;

	for (int done = 0; done < 2; done++) {
		make(0);
		(void)ask(&rare, 2);
		CU_ASSERT_EQUAL_FATAL(rare.state, TICKET_RUNS);
		route = rare.route;
		CU_ASSERT_EQUAL(route->backend->loading, 1);
		(void)bed_end(&bed, &rare, done ? TICKET_DONE : TICKET_LEFT,
		    false);
		CU_ASSERT_EQUAL(route->backend->loading, 0);
		CU_ASSERT_EQUAL(route->loaded, done);
		bed_free(&bed);
	}
}

static void
reported_model_has_route_before_next_table(void)
{
	const struct routes *routes;

	make(0);
	routes = &bed.schedule->routes;
	CU_ASSERT_EQUAL(schedule_admit(bed.schedule, "here", "z", "new",
	    bed.now_ms), -ENOENT);
	CU_ASSERT_PTR_NULL(routes_named(routes, "here", "a", "new"));
	for (int i = 0; i < 2; i++) {
		CU_ASSERT_EQUAL(schedule_admit(bed.schedule, "here", "a", "new",
		    bed.now_ms), 0);
		CU_ASSERT_PTR_NOT_NULL(routes_named(routes, "here", "a",
		    "new"));
	}
	CU_ASSERT_EQUAL(schedule_admit(bed.schedule, "here", "a", "one",
	    bed.now_ms), 0);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "a risky load pauses the loaded model briefly",
	    risky_load_pauses_loaded_model_briefly },
	{ "a load beside a busy model waits briefly",
	    load_beside_busy_model_waits_briefly },
	{ "the first load spares the popular model",
	    first_load_spares_popular_model },
	{ "the least popular model is evicted",
	    least_popular_model_is_evicted },
	{ "a swap waits for an idle model, but not forever",
	    swap_waits_for_idle_model_but_not_forever },
	{ "an evicted model gets no request before the next table",
	    evicted_model_gets_no_request_before_next_table },
	{ "a response proves a swap before the table does",
	    response_proves_swap_before_table_does },
	{ "a finished load no longer attracts requests",
	    finished_load_no_longer_attracts_requests },
	{ "an eviction shows that nothing more fits",
	    eviction_shows_that_nothing_more_fits },
	{ "a load ends with its request", load_ends_with_its_request },
	{ "a reported model has a route before the next table",
	    reported_model_has_route_before_next_table },
};

SUITE_MAIN("schedule swap", tests)

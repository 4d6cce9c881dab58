# drover-router forwards inference requests to backends.  The parsers of
# untrusted input do no I/O and form a separate library for the tests.
add_library(drover-router-reading STATIC activity.c alike.c reader.c
	tokens.c traceparent.c)
target_link_libraries(drover-router-reading PUBLIC drover-head llhttp)

# Request parsing, API translation and the model catalog.
add_library(drover-router-surface STATIC api_error.c catalog.c catalog_build.c
	chat_answer.c chat_request.c context.c edits.c fields.c form.c
	json_scan.c load_error.c merge.c outcome.c progress.c resume.c resume_request.c
	shape.c sse.c thought.c transfers.c
	translate.c translate_form.c translate_messages.c
	translate_messages_request.c translate_options.c translate_parts.c
	translate_request.c translate_responses.c translate_responses_request.c
	translate_show.c translate_vectors.c translator.c usage.c)
target_link_libraries(drover-router-surface PUBLIC drover-schedule
	drover-backend-kind drover-collect drover-json drover-rules
	drover-static drover-text PkgConfig::JANSSON PkgConfig::LIBUV m)

# Everything but main() is a library, so that the tests can use it.
add_library(drover-router-room STATIC access.c admission.c answer_inference.c
	answer_lists.c answer_models.c answer_pull.c answer_server.c
	answer_show.c ask.c await.c backend_keys.c caller.c client.c clusters.c
	confine.c contexts.c core.c core_image.c cors.c dispatch.c endpoint.c
	dispatch_error.c
	errand.c exchange.c feed.c files.c former.c forward.c forward_answer.c
	forward_request.c forward_resume.c forward_stall.c grants.c handlers.c
	journal.c load.c
	metrics.c newcomer.c origin.c peer_socket.c request.c resolve.c rest.c
	scope.c show.c spread.c table.c table_make.c thread_job.c translated.c
	upload.c upstream.c websocket.c worker.c)
target_link_libraries(drover-router-room PUBLIC drover-router-reading
	drover-router-surface drover-http2 drover-json drover-jwt
	drover-collect drover-config drover-openmetrics drover-process drover-rules
	drover-schedule drover-static drover-stream drover-view
	PkgConfig::JANSSON PkgConfig::LIBUV ${WSLAY_LIBRARY})
target_include_directories(drover-router-room SYSTEM PRIVATE
	${WSLAY_INCLUDE_DIR})

# Model transfers between nodes.
target_sources(drover-router-surface PRIVATE bandwidth.c extents.c gguf.c
	givers.c places.c store_path.c)
target_sources(drover-router-room PRIVATE answer_store.c digests.c downloads.c
	fetch.c registry.c remains.c sources.c spool.c)

# Models that are split across several nodes.
target_sources(drover-router-room PRIVATE rpc.c)

# The response cache.
target_sources(drover-router-surface PRIVATE cache.c cache_rules.c editions.c)
target_sources(drover-router-room PRIVATE cached.c)

# Embedding requests that are split across backends.
target_sources(drover-router-surface PRIVATE split.c)
target_sources(drover-router-room PRIVATE batch.c)

add_executable(drover-router main.c)
target_link_libraries(drover-router PRIVATE drover-router-room
	drover-child-configuration drover-child-loop)
install(TARGETS drover-router DESTINATION ${DROVER_LIBEXEC_DIR})

# Workers, client connections and the life cycle of a request.
add_library(drover-router-engine STATIC body.c body_budget.c client.c
	dispatch.c endpoint.c idle.c overload.c peer_socket.c request.c
	request_log.c response.c shared_state.c request_result.c revival.c
	silent_stream.c strangers.c worker.c
	interception.c misplaced_key.c request_stall.c)
target_link_libraries(drover-router-engine PUBLIC drover-router-auth
	drover-translate drover-http2 drover-stream drover-errors
	drover-collect)

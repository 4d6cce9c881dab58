# Forwarding, retries and the relay of responses.
add_library(drover-router-proxy STATIC alias.c dispatch_ticket.c forward.c
	context_probe.c forward_intercepted.c forward_measure.c
	forward_phases.c forward_request.c forward_response.c forward_resume.c
	forward_translate.c load_keeper.c model_lookup.c stored_response.c
	chat_lookup.c forward_adapt.c forward_charge.c forward_error.c upload.c
	forward_incomplete.c forward_outage.c stand_in.c cloud_model.c
	weights_check.c)
target_link_libraries(drover-router-proxy PUBLIC drover-errors
	drover-router-upstream)

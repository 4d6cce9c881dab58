# Parsers and formats for requests and responses.  No I/O.
add_library(drover-protocol STATIC activity.c answer.c json_output.c
	fingerprint.c context_growth.c heartbeat.c
	json_index.c json_syntax.c load_error.c multipart.c num_ctx.c outcome.c
	prompt_outline.c request_fields.c resume.c resume_probe.c
	resume_request.c
	token_count.c token_repeat.c
	redact.c token_charge.c traceparent.c truncation.c usage_filter.c
	prompt_size.c token_estimate.c token_estimate_image.c)
target_link_libraries(drover-protocol PUBLIC drover-head
	drover-backend-kind drover-errors
	drover-json drover-rules drover-schedule drover-static drover-text
	llhttp PkgConfig::JANSSON m)

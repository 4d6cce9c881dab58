# Translation between the APIs of clients and servers.  No I/O.
add_library(drover-translate STATIC adapt.c amend.c profile.c
	anthropic.c anthropic_request.c
	chat_request.c chat_response.c ollama.c ollama_parts.c ollama_request.c
	ollama_show.c ollama_validate.c responses.c
	responses_request.c translator.c)
target_link_libraries(drover-translate PUBLIC
	drover-protocol drover-collect)

drover_unit_test(router-activity SOURCES activity.c LIBS drover-router-reading)
drover_unit_test(router-alike SOURCES alike.c LIBS drover-router-reading)
drover_unit_test(router-answer SOURCES answer.c LIBS drover-router-reading)
drover_unit_test(router-traceparent SOURCES traceparent.c
	LIBS drover-router-reading)
# A router with a sanitizer installs no seccomp filter.
if(NOT DROVER_SANITIZE)
	drover_unit_test(router-confine SOURCES confine.c
		LIBS drover-router-room)
endif()
drover_unit_test(router-endpoint SOURCES endpoint.c LIBS drover-router-room)
drover_unit_test(router-forward SOURCES forward.c LIBS drover-router-room)
target_link_options(test-router-forward PRIVATE -Wl,--wrap=exchange_refuse)
drover_unit_test(router-grants SOURCES grants.c LIBS drover-router-room)
drover_unit_test(router-handlers SOURCES handlers.c LIBS drover-router-room)
drover_unit_test(router-hang SOURCES hang.c LIBS drover-router-room)
drover_unit_test(router-rest SOURCES rest.c LIBS drover-router-room)
drover_unit_test(router-pieces SOURCES pieces.c LIBS drover-router-room)
drover_unit_test(router-caller SOURCES caller.c ../jwt/sign.c
	LIBS drover-router-room)
foreach(part cache catalog context fields form json_scan merge outcome resume
    load_error
	split store thought transfers translate translate_messages
	translate_request translate_responses translate_show usage)
	drover_unit_test(router-${part} SOURCES ${part}.c
		LIBS drover-router-surface)
endforeach()
set_property(TEST router-caller router-rest APPEND PROPERTY LABELS tsan)

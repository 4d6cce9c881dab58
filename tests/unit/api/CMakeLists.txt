drover_unit_test(api-request SOURCES request_test.c LIBS drover-api)
drover_unit_test(api-server SOURCES server_test.c fixture.c
	LIBS drover-core-parts)
target_link_options(test-api-server PRIVATE -Wl,--wrap=fopen)
drover_unit_test(api-passed SOURCES passed_test.c LIBS drover-api)
drover_unit_test(api-pass SOURCES pass_test.c fixture.c
	LIBS drover-core-parts)
drover_unit_test(api-rights SOURCES rights_test.c fixture.c
	LIBS drover-core-parts)
drover_unit_test(api-caller SOURCES caller_test.c fixture.c
	LIBS drover-core-parts)
drover_unit_test(api-served SOURCES served_test.c fixture.c
	LIBS drover-core-parts drover-openmetrics)
drover_unit_test(api-reload SOURCES reload_test.c fixture.c
	LIBS drover-core-parts)
drover_unit_test(api-tls SOURCES tls_test.c tls_client.c fixture.c
	LIBS drover-core-parts)
drover_unit_test(api-decision SOURCES decision_test.c fixture.c
	LIBS drover-core-parts drover-answer)

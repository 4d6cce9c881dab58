# drover_fuzzer(NAME [BRIEF] SOURCES ... LIBS ...) builds the program fuzz-NAME,
# and adds a test that reads the seeds in NAME/ and then fuzzes for
# DROVER_FUZZ_SECONDS, or for two fifths of that with BRIEF.  If DROVER_FUZZ is
# off, replay.c runs only the seeds, which works with any compiler.
set(DROVER_FUZZ_SECONDS 5 CACHE STRING "how long each fuzzer runs in a test")
add_custom_target(fuzzers)

function(drover_fuzzer name)
	cmake_parse_arguments(FUZZ BRIEF "" "SOURCES;LIBS" ${ARGN})
	set(seeds ${CMAKE_CURRENT_SOURCE_DIR}/${name})
	add_executable(fuzz-${name} ${FUZZ_SOURCES})
	target_link_libraries(fuzz-${name} PRIVATE ${FUZZ_LIBS})
	set_target_properties(fuzz-${name} PROPERTIES
		RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/fuzz)
	add_dependencies(fuzzers fuzz-${name})
	if(DROVER_FUZZ)
		target_link_options(fuzz-${name} PRIVATE -fsanitize=fuzzer)
		set(corpus ${CMAKE_BINARY_DIR}/fuzz/corpus-${name})
		file(MAKE_DIRECTORY ${corpus})
		set(program $<TARGET_FILE:fuzz-${name}>)
		set(seconds ${DROVER_FUZZ_SECONDS})
		if(FUZZ_BRIEF)
			math(EXPR seconds "(2 * ${seconds} + 4) / 5")
		endif()
		# libFuzzer's own status for a crash, 77, would mean a skip.
		set(options -max_total_time=${seconds} -error_exitcode=1
			-timeout=5 -rss_limit_mb=1024 -print_final_stats=1)
		# tests/run derives this variable from the commit.
		set(seed [[${DROVER_TEST_SEED:-1}]])
		string(JOIN " " check fuzz-${name} ${options})
		add_test(NAME fuzz-${name}
			COMMAND ${CMAKE_SOURCE_DIR}/tests/once
			-i "echo ${seed}" -f ${program} -f ${seeds} ${check}
			sh -c "exec \"$@\" -seed=${seed}" sh
			${program} ${options}
			-artifact_prefix=${CMAKE_BINARY_DIR}/fuzz/
			${corpus} ${seeds})
		set_tests_properties(fuzz-${name} PROPERTIES
			TIMEOUT 600 LABELS "fuzz;cpu" SKIP_RETURN_CODE 77)
	else()
		target_sources(fuzz-${name} PRIVATE
			${CMAKE_SOURCE_DIR}/tests/fuzz/replay.c)
		add_test(NAME seeds-${name} COMMAND fuzz-${name} ${seeds})
		set_tests_properties(seeds-${name} PROPERTIES
			TIMEOUT 60 LABELS unit)
	endif()
endfunction()

drover_fuzzer(collect-host SOURCES collect_host.c LIBS drover-collect)
drover_fuzzer(segment SOURCES segment.c ../unit/shm/walk.c LIBS shm-toy)
drover_fuzzer(backend-answer SOURCES backend_answer.c LIBS drover-collect)
drover_fuzzer(config SOURCES config.c LIBS drover-config)
drover_fuzzer(entry SOURCES entry.c LIBS drover-rules)
drover_fuzzer(findings SOURCES findings.c LIBS drover-core-parts)
drover_fuzzer(api-request SOURCES api_request.c LIBS drover-api)
drover_fuzzer(passed SOURCES passed.c LIBS drover-api)
drover_fuzzer(token SOURCES token.c LIBS drover-tls)
drover_fuzzer(jwt SOURCES jwt.c ../unit/jwt/sign.c LIBS drover-jwt)
drover_fuzzer(flight SOURCES flight.c LIBS drover-series)
drover_fuzzer(stun-message SOURCES stun_message.c LIBS drover-cluster)
drover_fuzzer(link-frame SOURCES link_frame.c LIBS drover-cluster)
drover_fuzzer(http-request SOURCES http_request.c LIBS drover-head)
drover_fuzzer(http2-head SOURCES http2_head.c LIBS drover-http2)
drover_fuzzer(fields SOURCES fields.c LIBS drover-protocol)
drover_fuzzer(form SOURCES form.c LIBS drover-protocol)
drover_fuzzer(capture SOURCES capture.c ../unit/capture/tap.c
	LIBS drover-capture-reader)
drover_fuzzer(translator SOURCES translator.c LIBS drover-translate)
drover_fuzzer(translation SOURCES translation.c LIBS drover-translate)
drover_fuzzer(incident SOURCES incident.c LIBS drover-ui)
if(NOT DROVER_SANITIZE)
	target_compile_definitions(fuzz-incident PRIVATE DRAW_EDITED=1)
endif()

add_library(drover-fuzz-support STATIC support.c)
target_link_libraries(drover-fuzz-support PUBLIC PkgConfig::JANSSON)

# What a local user can make the effector read.
drover_fuzzer(manifest BRIEF SOURCES manifest.c
	LIBS drover-fuzz-support drover-backend)
drover_fuzzer(environment-file BRIEF SOURCES environment_file.c
	LIBS drover-fuzz-support drover-effector-room)
drover_fuzzer(unit BRIEF SOURCES unit.c definition.c
	LIBS drover-fuzz-support drover-effector-room)
drover_fuzzer(container BRIEF SOURCES container.c definition.c
	LIBS drover-fuzz-support drover-effector-room)
drover_fuzzer(log-tail BRIEF SOURCES log_tail.c
	LIBS drover-fuzz-support drover-effector-room)
drover_fuzzer(server-log BRIEF SOURCES server_log.c
	LIBS drover-fuzz-support drover-serverlog)
drover_fuzzer(log-message BRIEF SOURCES log_message.c
	LIBS drover-fuzz-support drover-effector-room)

# Messages between processes and between nodes.
drover_fuzzer(effector-message BRIEF SOURCES effector_message.c
	LIBS drover-fuzz-support drover-effector-message)
drover_fuzzer(raft-message BRIEF SOURCES raft_message.c
	LIBS drover-fuzz-support drover-cluster)
drover_fuzzer(link BRIEF SOURCES link.c LIBS drover-fuzz-support drover-cluster)
foreach(function authority_node tls_link_context tls_is_joining tls_peer
    stream_watch uv_tcp_connect)
	target_link_options(fuzz-link PRIVATE -Wl,--wrap=${function})
endforeach()
drover_fuzzer(cluster-message BRIEF SOURCES cluster_message.c
	LIBS drover-fuzz-support drover-core-parts)
target_link_options(fuzz-cluster-message PRIVATE -Wl,--wrap=publisher_foreign)

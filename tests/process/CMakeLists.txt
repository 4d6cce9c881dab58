# Tests of whole programs.  Each script AREA/NAME.sh is the test process-NAME,
# with the labels "process" and AREA.  It gets the directory of the programs as
# its argument, and the trees in DROVER_SOURCE and DROVER_BUILD.
file(GLOB scripts CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */*.sh)
list(FILTER scripts EXCLUDE REGEX "^(lib|helpers)/")

# Tests that compute or compile, and get a core each.  All others mostly wait.
set(label_cpu hang-expired quickstart released-leaders released-load
	reproducible-build router-size slow-real tuning-confined tuning-ollama
	tuning-refused tuning-undone)

# Tests that also run against the builds with sanitizers.
set(label_asan api-curl capacity cluster-killed core-killed core-reload
	ctl-acts router-chaos router-http2 router-malformed router-translated)
set(label_tsan router-batch router-cache router-chaos router-http2
	router-keys router-reload router-tls router-translated router-websocket)

set(label_long api-idle core-hung demo quickstart router-abandoned
	chaos-backend chaos-node
	router-host-lost router-progress router-memory settle)
set(label_root avahi capture-scope full-disk systemd-test-packages
	systemd-offer systemd-owners systemd-reload systemd-repair
	discovery reach systemd-intercept systemd-intercept-access
	systemd-intercept-errors systemd-direct systemd-server-log
	systemd-intercept-failover systemd-intercept-restart systemd-mixed
	systemd-capture systemd-remembered router-strangers
	capture-counts capture-differential capture-ledger server-log-ledger)
set(label_nightly agents-real systemd-diagnosis systemd-intercept-clients
	systemd-notes
	systemd-intercept-errors systemd-compose
	cluster-fifteen hang-expired hang-nightly healing-soak repair-real
	history-partition screens-ledger false-suspicion-real
	drill-real exhaustion incident-long mishap-soak rack-soak
	containers containers-real hosts-real hung-model-real models-pull
	rollout-nightly rollout-real sleep-node sleep-real
	router-delays router-delays-real router-provider-schemas
	demo-trained trained-real trained-resume-real vllm-real vllm-speech-real
	systemd-campaign systemd-operations systemd-podman systemd-tuning
	router-litellm router-usage-mixed router-overload
	chaos-network older-cluster systemd-guide systemd-install
	systemd-upgrade-alone
	reproducible-build router-campaign router-size
	systemd-offer-real systemd-upstream systemd-reload-plans
	demo-change demo-machine demo-offgpu systemd-restore systemd-restore-user
	tuning-affinity tuning-confined tuning-gain-real tuning-ollama
	tuning-undone systemd-mixed-seeds systemd-mixed-soak
	server-log-cancellations-real capture-ledger
	model-card-real
	models-spread spread-real router-resume-ollama router-upload slow-real)

# Tests of the real Docker engine, which tests/run downloads for them.
set(label_docker systemd-capture systemd-compose systemd-intercept-clients
	systemd-notes systemd-server-log systemd-upstream)

# Nightly tests that need a large download, a further build or hours.  They are
# never in the sample that CI runs.
set(label_heavy older-cluster hang-nightly healing-soak mishap-soak rack-soak
	exhaustion hang-expired systemd-notes server-log-cancellations-real
	reproducible-build router-litellm router-provider-schemas
	capture-ledger systemd-upgrade-alone
	systemd-intercept-clients systemd-mixed-seeds systemd-mixed-soak
	systemd-compose systemd-upstream)

# Nightly tests that take too long for that sample by design.
set(label_slow demo-offgpu rollout-real systemd-campaign)

# Nightly tests that repeat one workload for a long time.  They run only with
# --label soak.
set(label_soak healing-soak mishap-soak rack-soak systemd-mixed-soak)

# Each test gets a network namespace, so that it shares no port with another.
# The exceptions are the tests that need the host's interfaces, and those with
# the label heavy or docker, which download what they lack.
set(host_network core-tls prometheus)

# Time limits in seconds.  They exist only to stop a test that hangs.
set(timeout_default 500)
set(timeout_cluster-fifteen 900)
set(timeout_demo-offgpu 1000)
set(timeout_exhaustion 3600)
set(timeout_hang-expired 3600)
set(timeout_hang-nightly 20000)
set(timeout_healing-soak 9000)
set(timeout_mishap-soak 10000)
set(timeout_rack-soak 3000)
set(timeout_quickstart 1200)
set(timeout_reproducible-build 1200)
set(timeout_rollout-real 3600)
set(timeout_router-campaign 900)
set(timeout_capture-ledger 7200)
set(timeout_settle 900)
set(timeout_server-log-cancellations-real 7200)
set(timeout_systemd-direct 900)
set(timeout_systemd-campaign 1800)
set(timeout_systemd-mixed-seeds 7200)
set(timeout_systemd-mixed-soak 2400)
set(timeout_router-litellm 1200)
set(timeout_tuning-confined 1000)
# It builds the tarball and an image, and emulates a processor.
set(timeout_kernel 9000)
foreach(label cpu root nightly heavy)
	list(APPEND label_${label} kernel)
endforeach()
foreach(name agents-real demo-trained spread-real systemd-offer-real
    trained-real trained-resume-real tuning-gain-real vllm-real
    vllm-speech-real)
	set(timeout_${name} 5400)
	list(APPEND label_cpu ${name})
	list(APPEND label_heavy ${name})
endforeach()

set(timeout_systemd-home 7200)
foreach(label nightly heavy soak)
	list(APPEND label_${label} systemd-home)
endforeach()

# add_process_test(NAME SCRIPT [ARGUMENT...] [LABELS ...]).  A test that runs
# too long gets a signal shortly before ctest kills it, so that it can print its
# logs.
function(add_process_test name script)
	cmake_parse_arguments(TEST "" "" LABELS ${ARGN})
	cmake_path(GET script STEM stem)
	cmake_path(GET script PARENT_PATH area)
	foreach(label cpu asan tsan long root nightly heavy slow soak docker)
		if(stem IN_LIST label_${label})
			list(APPEND TEST_LABELS ${label})
		endif()
	endforeach()
	set(timeout ${timeout_default})
	if(DEFINED timeout_${stem})
		set(timeout ${timeout_${stem}})
	endif()
	math(EXPR limit "${timeout} - 10")
	set(wrapper ${CMAKE_CURRENT_SOURCE_DIR}/helpers/own-network)
	if(stem IN_LIST host_network OR TEST_LABELS MATCHES "heavy|docker")
		set(wrapper "")
	endif()
	add_test(NAME process-${name} COMMAND timeout ${limit} ${wrapper}
		bash ${CMAKE_CURRENT_SOURCE_DIR}/${script}
		${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${TEST_UNPARSED_ARGUMENTS})
	set(environment DROVER_SOURCE=${CMAKE_SOURCE_DIR}
		DROVER_BUILD=${CMAKE_BINARY_DIR}
		DROVER_SANITIZE=${DROVER_SANITIZE})
	set_tests_properties(process-${name} PROPERTIES
		LABELS "process;${area};${TEST_LABELS}" SKIP_RETURN_CODE 77
		TIMEOUT ${timeout} ENVIRONMENT "${environment}")
endfunction()

# add_hang_tests(NAME SCRIPT TRIALS [LABEL...])
function(add_hang_tests name script trials)
	foreach(server ollama old-ollama llama-server)
		foreach(caller retry leave none)
			add_process_test(${name}-${server}-${caller} ${script}
				${trials} ${server} ${caller}
				stop runner wait loop LABELS ${ARGN})
		endforeach()
		add_process_test(${name}-${server}-prompt ${script}
			${trials} ${server} none prompt LABELS cpu ${ARGN})
	endforeach()
endfunction()

# Each function runbook_NAME is a test.  CI runs three of the quickest.
function(add_runbook_tests name script)
	set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${script})
	file(STRINGS ${script} pages REGEX "^runbook_[a-z_]+\\(")
	list(TRANSFORM pages REPLACE "^runbook_([a-z_]+).*" "\\1")
	list(TRANSFORM pages REPLACE _ -)
	foreach(page ${pages})
		set(labels nightly)
		if(page MATCHES "^(backend-down|disk-full|model-unavailable)$")
			set(labels "")
		endif()
		add_process_test(${name}-${page} ${script} ${page}
			LABELS ${labels})
	endforeach()
endfunction()

# These trials always run in every set-up.
set(trials_compared alive-duration-unit alive-endless-output alive-no-tools
	alive-stuck-runner gpu-old-driver gpu-rocm-hang)
# A starved server would miss the proxy's time limit even for a canary.  The
# others compare speeds on one particular processor, and overload it.
set(trials_serial alive-proxy-timeout alive-excess-threads
	alive-excess-threads-paced)

# A trial is heavy if it downloads the coding agents.  A trial of GPUs or of a
# live server that sends requests also runs in the variants of lib/variant.sh.
function(add_trial name script)
	set(labels nightly)
	file(STRINGS ${script} agents REGEX "^\\. .*/agent-library")
	if(agents)
		list(APPEND labels heavy)
	endif()
	set(variants =routed)
	file(STRINGS ${script} requests
		REGEX "^[^#]*post |^\t*(request|traffic)( |$)")
	file(STRINGS ${script} differs REGEX "variant_is log|name_client")
	if(requests AND name MATCHES "^(alive|gpu)-")
		list(APPEND variants -direct=log -varied=drawn)
	endif()
	if(differs OR name IN_LIST trials_compared)
		list(APPEND variants -captured=capture)
	endif()
	if(name IN_LIST trials_compared)
		list(APPEND variants -intercepted=intercepted)
	endif()
	foreach(variant ${variants})
		string(REGEX MATCH "(.*)=(.*)" variant ${variant})
		set(test trial-${name}${CMAKE_MATCH_1})
		set(word ${CMAKE_MATCH_2})
		add_process_test(${test} ${script} ${ARGN}
			LABELS ${labels} ${labels_of_${word}})
		set_property(TEST process-${test} APPEND
			PROPERTY ENVIRONMENT DROVER_TRIAL_VARIANT=${word})
		if(name IN_LIST trials_serial)
			set_property(TEST process-${test} PROPERTY RUN_SERIAL TRUE)
		endif()
	endforeach()
endfunction()
set(labels_of_capture root)
set(labels_of_intercepted root)
set(labels_of_drawn root varied)

# Each saved state directory is a test.
function(add_stored_tests name script)
	file(GLOB archives CONFIGURE_DEPENDS
		${CMAKE_SOURCE_DIR}/tests/states/*.tar.zst)
	foreach(archive ${archives})
		cmake_path(GET archive STEM state)
		add_process_test(${name}-${state} ${script} ${archive})
	endforeach()
endfunction()

foreach(script ${scripts})
	cmake_path(GET script STEM name)
	if(name STREQUAL released)
		add_process_test(${name} ${script} ${DROVER_LAST_RELEASE}
			LABELS long)
	elseif(name MATCHES "^released-")
		add_process_test(${name} ${script} ${DROVER_LAST_RELEASE}
			LABELS nightly)
	elseif(name STREQUAL systemd-upgrade)
		add_process_test(${name} ${script} ${DROVER_LAST_RELEASE}
			LABELS root)
	elseif(name STREQUAL stored)
		add_stored_tests(${name} ${script})
	elseif(name STREQUAL runbook)
		add_runbook_tests(${name} ${script})
	elseif(script MATCHES "^trials/")
		add_trial(${name} ${script})
	elseif(name STREQUAL hang-nightly)
		add_hang_tests(${name} ${script} 1)
		add_hang_tests(hang-soak ${script} 20 soak)
	elseif(name STREQUAL rollout-real)
		add_process_test(${name} ${script} 1)
		add_process_test(rollout-soak ${script} 10 LABELS heavy soak)
	elseif(name STREQUAL systemd-mixed-seeds)
		add_process_test(${name} ${script} 5)
		add_process_test(${name}-soak ${script} 1 LABELS soak)
	elseif(NOT (DROVER_SANITIZE AND name STREQUAL libdrover-install))
		add_process_test(${name} ${script})
	endif()
endforeach()

add_trial(alive-excess-threads-paced trials/alive-excess-threads.sh paced)

# These tests also run with the llama-server of Debian testing.
foreach(script daemon/backend-real.sh heal/drain-real.sh
    router/router-conformance-llama.sh router/router-shared-context.sh)
	cmake_path(GET script STEM name)
	add_process_test(${name}-testing ${script} LABELS nightly heavy)
	set_property(TEST process-${name}-testing APPEND
		PROPERTY ENVIRONMENT DROVER_TEST_COMPONENT=testing)
endforeach()

# CI runs process-settle with a fixed seed.  Each of these draws its own, and
# takes up to five minutes.
foreach(run RANGE 1 8)
	add_process_test(settle-${run} cluster/settle.sh random
		LABELS nightly slow)
endforeach()

add_subdirectory(helpers)

# It shares build/tarball-amd64 with the tests of the portable packages.
set_tests_properties(process-kernel PROPERTIES RESOURCE_LOCK portable)
# Its OOM kills would raise node.mem in the daemons of other tests.
set_tests_properties(process-exhaustion PROPERTIES RUN_SERIAL TRUE)
# A starved client measures times that the router does not see.
set_tests_properties(process-history-ledger PROPERTIES RUN_SERIAL TRUE)
# Its two servers need a core each.
set_tests_properties(process-tuning-gain-real PROPERTIES RUN_SERIAL TRUE)

# The hour in a home also runs with Ollama in Docker, and with capture.
add_process_test(systemd-home-docker install/systemd-home.sh docker
	LABELS docker)

# Files for systemd: the unit, the users and the directories.
set(droverd ${CMAKE_INSTALL_FULL_SBINDIR}/droverd)
set(drover_intercept ${CMAKE_INSTALL_FULL_LIBEXECDIR}/drover/drover-intercept)
set(drover_capture ${CMAKE_INSTALL_FULL_LIBEXECDIR}/drover/drover-capture)
configure_file(droverd.service.in droverd.service @ONLY)
configure_file(drover-intercept@.service.in drover-intercept@.service @ONLY)
configure_file(drover-capture@.service.in drover-capture@.service @ONLY)
set(DROVER_SYSTEMD_DIR lib CACHE STRING
	"parent of systemd/system, sysusers.d and tmpfiles.d")
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/droverd.service
	${CMAKE_CURRENT_BINARY_DIR}/drover-intercept@.service
	${CMAKE_CURRENT_BINARY_DIR}/drover-capture@.service
	drover-capture.socket drover-mail.socket drover-mail@.service
	DESTINATION ${DROVER_SYSTEMD_DIR}/systemd/system)
# The packages are staged under another prefix than the one they run from.
if(NOT DROVER_PACKAGE AND NOT DROVER_SYSROOT)
	configure_file(install-unit.cmake.in install-unit.cmake @ONLY)
	install(SCRIPT ${CMAKE_CURRENT_BINARY_DIR}/install-unit.cmake)
endif()
install(FILES drover.sysusers DESTINATION ${DROVER_SYSTEMD_DIR}/sysusers.d
	RENAME drover.conf)
install(FILES drover.tmpfiles DESTINATION ${DROVER_SYSTEMD_DIR}/tmpfiles.d
	RENAME drover.conf)
# The effector runs this script from its own directory.
configure_file(reload-systemd ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/reload-systemd
	COPYONLY)
install(PROGRAMS record-installer reload-systemd remove-drop-ins upgrade-service
	DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/drover)
# Examples for monitoring drover with Prometheus and Grafana.
install(FILES ${PROJECT_SOURCE_DIR}/examples/prometheus-rules.yaml
	${PROJECT_SOURCE_DIR}/examples/grafana-dashboard.json
	DESTINATION ${CMAKE_INSTALL_DATADIR}/drover)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/examples/hooks
	DESTINATION ${CMAKE_INSTALL_DATADIR}/drover USE_SOURCE_PERMISSIONS)
# The manual refers to these files.
install(FILES ${PROJECT_SOURCE_DIR}/CHANGELOG.md
	${PROJECT_SOURCE_DIR}/docs/benchmarks.md
	DESTINATION ${CMAKE_INSTALL_DATADIR}/drover)
if(DROVER_SYSROOT)
	install(CODE "execute_process(COMMAND_ERROR_IS_FATAL ANY COMMAND
		\"${CMAKE_CURRENT_SOURCE_DIR}/portable/bundle\"
		\"${DROVER_SYSROOT}\" ${CMAKE_LIBRARY_ARCHITECTURE}
		\"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}\")")
endif()
if(DROVER_PACKAGE)
	include(deb.cmake)
endif()

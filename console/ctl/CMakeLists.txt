# droverctl(8), the command-line client of the management API.
add_library(drover-ctl STATIC act.c alias_check.c api.c audit.c backup.c bundle.c
	copy.c doctor.c events.c follow.c history.c image.c left.c logs.c offline.c options.c perform.c
	person.c preview.c recover.c refusal.c reload.c report.c
	export.c post_mortem.c restore.c series.c session.c setting.c wait.c)
target_include_directories(drover-ctl PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(drover-ctl PUBLIC drover-answer drover-client drover-text
	drover-verb PkgConfig::JANSSON PRIVATE drover-cluster drover-incident
	drover-backend-kind drover-recorder-client drover-schedule drover-store
	drover-http-curl drover-router-translate
	drover-config drover-diagnose drover-parent drover-tls PkgConfig::ZLIB)

add_executable(droverctl main.c)
target_link_libraries(droverctl PRIVATE drover-ctl)
install(TARGETS droverctl DESTINATION ${CMAKE_INSTALL_BINDIR})

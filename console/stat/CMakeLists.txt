# droverstat(1) and the bash completion scripts of all programs.
add_library(drover-stat STATIC follow.c json.c options.c save.c scrape.c
	selection.c source.c table.c)
target_include_directories(drover-stat PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(drover-stat PUBLIC drover-flight drover-openmetrics
	drover-segment-json drover-text PkgConfig::JANSSON m)

add_executable(droverstat main.c)
target_link_libraries(droverstat PRIVATE drover-stat)
install(TARGETS droverstat DESTINATION ${CMAKE_INSTALL_BINDIR})

# A build-time tool generates the completion script of each program.
add_executable(completion completion.c completion_verbs.c)
target_link_libraries(completion PRIVATE drover-static)
set_target_properties(completion PROPERTIES
	RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
set(completions)
file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/completions)
foreach(program drover drover-detect droverctl droverd drovergraph droverstat)
	set(script ${CMAKE_CURRENT_BINARY_DIR}/completions/${program})
	add_custom_command(OUTPUT ${script}
		COMMAND completion ${program} > ${script}
		DEPENDS completion VERBATIM)
	list(APPEND completions ${script})
endforeach()
add_custom_target(completions ALL DEPENDS ${completions})
install(FILES ${completions}
	DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)

foreach(part encode post queue tail)
	drover_unit_test(exporter-${part} SOURCES ${part}.c
		LIBS drover-exporter-room)
endforeach()
target_link_options(test-exporter-post PRIVATE -Wl,--wrap=http_curl_perform)

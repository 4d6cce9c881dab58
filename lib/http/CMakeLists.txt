# Request parsing and validation, shared by all of drover's HTTP servers.
add_library(drover-head STATIC chunks.c head.c http_status.c request.c)

# The HTTP/1.1 server.
add_library(drover-httpd STATIC httpd.c httpd_request.c httpd_response.c)
target_link_libraries(drover-httpd PUBLIC drover-head drover-stream
	PkgConfig::LIBUV)

# HTTP/2 support for the same server.
add_library(drover-http2 STATIC http2.c http2_head.c http2_stream.c)
target_link_libraries(drover-http2 PUBLIC drover-httpd PkgConfig::NGHTTP2)

# The HTTP/1.1 client on libuv.
add_library(drover-http-client STATIC http_client.c http_connection.c
	http_proxy.c http_response.c http_url.c)
target_link_libraries(drover-http-client PUBLIC drover-head drover-lib
	drover-resolve drover-stream llhttp Threads::Threads)

# The client on libcurl, which it loads unless the program is linked with it.
# Packages depend on libcurl through droverctl.
add_library(drover-http-curl STATIC http_curl.c)
target_include_directories(drover-http-curl SYSTEM PUBLIC ${CURL_INCLUDE_DIRS})
target_link_libraries(drover-http-curl PUBLIC drover-lib Threads::Threads
	drover-address ${CMAKE_DL_LIBS})

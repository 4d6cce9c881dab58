# What every HTTP server of drover asks of a request.
add_library(drover-head STATIC chunks.c head.c request.c status.c)

# The server: connections, their requests and answers.
add_library(drover-httpd STATIC httpd.c httpd_request.c httpd_response.c)
target_link_libraries(drover-httpd PUBLIC drover-head drover-stream
	PkgConfig::LIBUV)

# The same connections in HTTP/2.
add_library(drover-http2 STATIC http2.c http2_head.c http2_stream.c)
target_link_libraries(drover-http2 PUBLIC drover-httpd PkgConfig::NGHTTP2)

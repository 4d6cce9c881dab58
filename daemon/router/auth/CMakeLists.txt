# Authentication, rate limits, backend keys and TLS certificates.
add_library(drover-router-auth STATIC backend_keys.c caller.c file_stamp.c
	origin.c key_owner.c lease.c quota.c tls_contexts.c)
target_link_libraries(drover-router-auth PUBLIC drover-router-catalog
	drover-collect drover-config drover-http-client
	drover-jwt drover-process drover-tls
	PkgConfig::LIBUV)

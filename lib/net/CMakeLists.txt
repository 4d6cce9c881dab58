# Addresses, connections and their liveness.  These need only the C library.
add_library(drover-address STATIC address.c dial.c listener_address.c
	liveness.c)

add_library(drover-resolve STATIC resolve.c)
target_link_libraries(drover-resolve PUBLIC drover-address PkgConfig::LIBUV)

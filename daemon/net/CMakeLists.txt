# Network addresses.  This library depends on the C library only.
add_library(drover-address STATIC address.c listener_address.c)

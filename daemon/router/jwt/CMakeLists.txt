# JSON Web Token verification.  The only I/O is reading the key file.
add_library(drover-jwt STATIC keys.c signature.c token.c)
target_link_libraries(drover-jwt PUBLIC drover-tls PkgConfig::JANSSON)

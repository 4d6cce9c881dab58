# Fixtures: in-memory TLS sessions, and nodes with certificates.
add_library(tls-nodes STATIC nodes.c pair.c)
target_link_libraries(tls-nodes PUBLIC drover-tls)

drover_unit_test(tls-authority SOURCES authority.c LIBS tls-nodes)
drover_unit_test(tls-identity SOURCES identity.c LIBS drover-tls)
drover_unit_test(tls-joining SOURCES joining.c LIBS tls-nodes)
drover_unit_test(tls-links SOURCES links.c LIBS tls-nodes)
drover_unit_test(tls-listener SOURCES listener.c LIBS drover-stream)
drover_unit_test(tls-names SOURCES names.c LIBS drover-tls drover-alt-names)
drover_unit_test(tls-router-key SOURCES router_key.c LIBS tls-nodes)
drover_unit_test(tls-session SOURCES session.c LIBS tls-nodes)
drover_unit_test(tls-stream SOURCES stream.c LIBS tls-nodes drover-stream)
drover_unit_test(tls-token SOURCES token.c LIBS drover-tls)

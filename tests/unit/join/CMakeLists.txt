drover_unit_test(join-settle SOURCES settle.c LIBS drover-join-parts tls-nodes
	killing)
drover_unit_test(join-answer SOURCES answer.c LIBS drover-join-parts)
target_link_options(test-join-answer PRIVATE -Wl,--wrap=connect
	-Wl,--wrap=poll
	-Wl,--wrap=getaddrinfo -Wl,--wrap=freeaddrinfo)

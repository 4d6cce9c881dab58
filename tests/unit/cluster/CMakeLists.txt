# Failure detection: unit tests, and simulations over days of virtual time.
drover_unit_test(cluster-suspicion SOURCES suspicion.c
	LIBS drover-cluster detect-virtual)
drover_unit_test(cluster-suspicion-days SOURCES suspicion_days.c
	LIBS drover-cluster detect-virtual)
add_test(NAME cluster-suspicion-days-long COMMAND test-cluster-suspicion-days)
set_tests_properties(cluster-suspicion-days-long PROPERTIES TIMEOUT 1200
	LABELS "nightly;slow" ENVIRONMENT "DROVER_DAYS=40")

# Addresses and discovery.
drover_unit_test(cluster-address SOURCES address.c LIBS drover-cluster)
drover_unit_test(cluster-stun SOURCES stun.c LIBS drover-cluster)
drover_unit_test(cluster-discovery SOURCES discovery.c name_server.c
	LIBS drover-cluster)

# The replicated log: components, servers on disk, and three servers in memory.
add_library(consensus-test STATIC ledger.c server.c)
target_link_libraries(consensus-test PUBLIC drover-cluster)
add_library(group-test STATIC cable.c group.c ledger.c)
target_link_libraries(group-test PUBLIC drover-cluster PkgConfig::CUNIT)

drover_unit_test(consensus-log SOURCES log.c LIBS consensus-test)
drover_unit_test(consensus-several SOURCES several.c LIBS group-test)
drover_unit_test(consensus-recovery SOURCES recovery.c LIBS group-test)
drover_unit_test(consensus-units SOURCES units.c LIBS drover-cluster)
drover_unit_test(consensus-messages SOURCES messages.c LIBS drover-cluster)
drover_unit_test(consensus-engine SOURCES engine.c LIBS drover-cluster)
target_compile_definitions(test-consensus-engine PRIVATE
	RAFT_LIBRARY_FILE="${RAFT_LIBRARY_FILE}")
drover_unit_test(consensus-seeds SOURCES seeds.c LIBS consensus-test)
drover_unit_test(consensus-damage SOURCES damage.c LIBS consensus-test)
drover_unit_test(consensus-killed SOURCES killed.c LIBS consensus-test
	killing)
drover_unit_test(consensus-killed-several SOURCES killed_several.c
	LIBS group-test killing)
set_tests_properties(consensus-killed-several PROPERTIES LABELS long)
drover_unit_test(consensus-full-disk SOURCES full_disk.c LIBS consensus-test)
add_test(NAME consensus-killed-long COMMAND test-consensus-killed)
set_tests_properties(consensus-killed-long PROPERTIES TIMEOUT 1200
	LABELS nightly ENVIRONMENT "DROVER_KILLS=300")

# Links between nodes, over the loopback interface.
add_library(links-test STATIC ends.c)
target_link_libraries(links-test PUBLIC drover-cluster)

drover_unit_test(cluster-link-frame SOURCES link_frame.c LIBS drover-cluster)
drover_unit_test(cluster-links SOURCES links.c LIBS links-test)
drover_unit_test(cluster-guests SOURCES guests.c LIBS links-test)
drover_unit_test(cluster-transport SOURCES transport.c LIBS links-test)
drover_unit_test(cluster-voters SOURCES voters.c LIBS links-test group-test)
drover_unit_test(cluster-outbox SOURCES outbox.c LIBS drover-cluster)

# Replays of request traces.  scene.h describes the servers and the scoring.
add_library(replay-scene STATIC engine.c scene.c trace.c)
target_link_libraries(replay-scene PUBLIC drover-lib PkgConfig::JANSSON m)

# Capacity forecasts from the recorded time series.
add_library(drover-capacity STATIC outlook.c outlook_json.c)
target_link_libraries(drover-capacity PUBLIC drover-detect drover-flight
	drover-json PkgConfig::JANSSON m)

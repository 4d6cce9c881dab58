# Capacity forecasts from the recorded time series, and failure risks.
add_library(drover-capacity STATIC failure_risk.c outlook.c outlook_json.c)
target_link_libraries(drover-capacity PUBLIC drover-detect drover-flight
	drover-json drover-rules drover-text PkgConfig::JANSSON m)

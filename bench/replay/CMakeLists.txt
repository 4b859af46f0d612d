# meridian-replay, and as a library what its tests use.
meridian_module(meridian_replay UNIT replay DIR .
  LINK meridian_tiers meridian_ssd nlohmann_json::nlohmann_json)
add_executable(meridian-replay main.cc)
target_compile_options(meridian-replay PRIVATE ${cold_options})
meridian_use_precompiled(meridian-replay cold_headers)
target_link_libraries(meridian-replay PRIVATE meridian_replay)

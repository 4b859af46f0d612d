# meridian-replay, and as a library what its tests use.
meridian_module(meridian_replay UNIT replay DIR .
  LINK meridian_tiers meridian_ssd nlohmann_json::nlohmann_json)
add_executable(meridian-replay main.cc)
target_compile_options(meridian-replay PRIVATE ${cold_options} -O0)
set_target_properties(meridian-replay PROPERTIES MERIDIAN_EXCEPTIONS ON)
target_link_libraries(meridian-replay PRIVATE meridian_replay CLI11::CLI11)

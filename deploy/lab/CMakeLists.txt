meridian_module(meridian_lab UNIT lab DIR .
  LINK meridian_config meridian_geo meridian_wire)
# The world that the lab starts without a file is the example that people read.
set(example ${PROJECT_SOURCE_DIR}/config/examples/world.yaml)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${example})
file(READ ${example} MERIDIAN_EXAMPLE_WORLD)
configure_file(example_world.cc.in ${CMAKE_CURRENT_BINARY_DIR}/example_world.cc @ONLY)
target_sources(unit_lab PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/example_world.cc)
add_executable(meridian-lab main.cc)
target_link_libraries(meridian-lab PRIVATE meridian_lab)

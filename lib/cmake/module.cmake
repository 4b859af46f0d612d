# Rooms, and the units in which they are compiled.
#
# A unit is a library of several rooms. A unity build compiles it as one file, so the compiler reads each header and makes each
# template once. A name in an unnamed namespace must therefore be unique in its unit.
function(meridian_unit name)
  add_library(unit_${name} STATIC)
  target_compile_options(unit_${name} PRIVATE ${ARGN})
  target_compile_definitions(unit_${name} PRIVATE MERIDIAN_VERSION="${PROJECT_VERSION}")
endfunction()

meridian_unit(edge_hot)
meridian_unit(lib)
meridian_unit(control_cold ${cold_options})
meridian_unit(cli ${cold_options})
meridian_unit(tiers)
meridian_unit(edge_cold ${cold_options})
meridian_unit(config ${cold_options})
meridian_unit(control_hot)
meridian_unit(origin ${cold_options})
meridian_unit(name_server)
meridian_unit(lab ${cold_options})
meridian_unit(replay)
meridian_unit(docs ${cold_options} -O0)
# The command lines of all programs, which are the files *options.cc. They share a unit because CLI11 is slow to compile.
meridian_unit(command_lines ${cold_options} -O0)
target_link_libraries(unit_command_lines PUBLIC meridian_config PRIVATE CLI11::CLI11)

# meridian_module(name UNIT unit DIR folder LINK libraries...): a room, with the sources of a folder (not below it) except main.cc.
function(meridian_module name)
  cmake_parse_arguments(ARG "" "UNIT;DIR" "LINK" ${ARGN})
  cmake_path(ABSOLUTE_PATH ARG_DIR NORMALIZE)
  file(GLOB sources CONFIGURE_DEPENDS ${ARG_DIR}/*.cc)
  file(GLOB command_lines ${ARG_DIR}/*options.cc ${ARG_DIR}/command_line.cc)
  list(FILTER sources EXCLUDE REGEX "(/main|options|/command_line)[.]cc$")
  target_sources(unit_${ARG_UNIT} PRIVATE ${sources})
  target_link_libraries(unit_${ARG_UNIT} PUBLIC meridian_flags ${ARG_LINK})
  add_library(${name} INTERFACE)
  target_link_libraries(${name} INTERFACE unit_${ARG_UNIT})
  if(command_lines)
    target_sources(unit_command_lines PRIVATE ${command_lines})
    target_link_libraries(unit_${ARG_UNIT} PUBLIC unit_command_lines)
  endif()
endfunction()

meridian_module(meridian_config UNIT lib_cold DIR .
  LINK meridian_dns meridian_geo meridian_health meridian_http meridian_coding meridian_wire yaml-cpp)

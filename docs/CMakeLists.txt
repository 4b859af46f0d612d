# The pages and examples that are made from tables: meridian-docs --write puts them in place, and a test compares.
meridian_module(meridian_docs_pages UNIT docs DIR generate
  LINK unit_readers meridian_config meridian_stats meridian_http)
add_executable(meridian-docs generate/main.cc)
target_link_libraries(meridian-docs PRIVATE meridian_docs_pages)

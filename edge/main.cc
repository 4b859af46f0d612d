#include "edge/run.h"
#include "lib/base/crash_report.h"

int main(int argc, char** argv) {
  meridian::install_crash_report("meridian-edge");
  return meridian::edge::run(argc, argv);
}

#include "control-plane/run.h"
#include "lib/base/crash_report.h"

int main(int argc, char** argv) {
  meridian::install_crash_report("meridian-control");
  return meridian::control::run(argc, argv);
}

#include "lib/base/crash_report.h"
#include "origin/server/run.h"

int main(int argc, char** argv) {
  meridian::install_crash_report("meridian-origin");
  return meridian::origin::run(argc, argv);
}

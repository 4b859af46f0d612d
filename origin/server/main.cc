#include "origin/server/run.h"

int main(int argc, char** argv) { return meridian::origin::run(argc, argv); }

#include "control-plane/run.h"

int main(int argc, char** argv) { return meridian::control::run(argc, argv); }

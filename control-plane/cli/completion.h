#pragma once

#include <string>
#include <string_view>

#include "config/command_line.h"

namespace meridian::cli {

// The script with which a shell (bash, zsh or fish) completes the command lines of a program.
std::string completion_script(std::string_view shell, const config::CommandDescription& program);

}  // namespace meridian::cli

#pragma once

#include <string>

#include "deploy/lab/network.h"

// Simple blocking checks of lab servers, made from inside a network namespace. Each socket call times out
// after one second.
namespace meridian::lab {

// Returns true if a server accepts TCP connections at this address.
bool accepts_connections(const LabNetwork& network, const std::string& ip, unsigned port);

// Sends a GET request and returns the socket. read_response_status() then waits for the response status and
// closes the socket; it returns 0 if there is no response.
int send_http_get(const LabNetwork& network, const std::string& ip, unsigned port, const std::string& host,
                  const std::string& path);
int read_response_status(int connection);

}  // namespace meridian::lab

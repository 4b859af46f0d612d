#pragma once

#include <string>

#include "deploy/lab/network.h"

// Short questions to servers within the lab, by a client in a network. They wait for a second at most.
namespace meridian::lab {

// Whether a server accepts connections there.
bool accepts_connections(const LabNetwork& network, const std::string& ip, unsigned port);

// Sends a GET. status_in() waits for the answer's status, and closes the connection; 0 if there is no answer.
int send_http_get(const LabNetwork& network, const std::string& ip, unsigned port, const std::string& host,
                  const std::string& path);
int read_response_status(int connection);

}  // namespace meridian::lab

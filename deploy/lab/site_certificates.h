#pragma once

#include <string>

#include "deploy/lab/configurations.h"

namespace meridian::lab {

// The certificates served by the edges of an HTTPS lab: one valid and one expired, both covering all hosts
// with the same key, and signed by a CA that exists only for this run.
class SiteCertificates {
 public:
  // Writes the CA, the key and each region's certificate. Writes nothing for a lab without HTTPS. The
  // arguments must outlive the object.
  [[nodiscard]] static Result<SiteCertificates> create(const LabLayout& layout, const LabPaths& folders);

  // Replaces a region's certificate file with the valid or the expired certificate. Its edges read the file
  // at their next reload.
  [[nodiscard]] Result<void> install_region_certificate(std::size_t region, bool is_expired) const;

 private:
  SiteCertificates(const LabLayout& layout, const LabPaths& folders) : layout_(layout), folders_(folders) {}
  [[nodiscard]] Result<void> issue_ca_and_certificates();

  const LabLayout& layout_;
  const LabPaths& folders_;
  std::string valid_, expired_;  // certificates in PEM
};

}  // namespace meridian::lab

#pragma once

#include <string>

#include "deploy/lab/configurations.h"

namespace meridian::lab {

// The certificates that the edges of an HTTPS lab serve: a valid and an expired one for all hosts, with one
// key, signed by a CA that exists only for this run.
class SiteCertificates {
 public:
  // Writes the CA, the key and each region's certificate. Writes nothing for a lab without HTTPS. The
  // arguments must outlive the object.
  [[nodiscard]] static Result<SiteCertificates> create(const LabLayout& layout, const LabPaths& folders);

  // Replaces the file of a region. Its edges read the file at their next reload.
  [[nodiscard]] Result<void> install(std::size_t region, bool is_expired) const;

 private:
  SiteCertificates(const LabLayout& layout, const LabPaths& folders) : layout_(layout), folders_(folders) {}
  [[nodiscard]] Result<void> issue();

  const LabLayout& layout_;
  const LabPaths& folders_;
  std::string valid_, expired_;  // PEM
};

}  // namespace meridian::lab

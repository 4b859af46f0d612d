#pragma once

namespace meridian {

// A member of an object whose callbacks may destroy the object. During a callback, a Scope on the stack
// notices the destruction, so that the code after the callback knows whether it may still use the object.
class DestructionGuard {
 public:
  class Scope {
   public:
    explicit Scope(DestructionGuard& guard);
    ~Scope();
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;
    bool alive() const { return line_ != nullptr; }

   private:
    friend class DestructionGuard;
    DestructionGuard* line_;
  };

  DestructionGuard() = default;
  ~DestructionGuard();
  DestructionGuard(const DestructionGuard&) = delete;
  DestructionGuard& operator=(const DestructionGuard&) = delete;
  // Inside a callback.
  bool in_scope() const { return scope_ != nullptr; }

 private:
  Scope* scope_ = nullptr;
};

}  // namespace meridian

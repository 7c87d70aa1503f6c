/// muster.hpp: license an application with a muster server, from C++17.
///
///     auto client = muster::start(std::getenv("LICENSE_KEY"), VENDOR_KEY, "Reader");
///     client.add("QR"); // on disk when it returns, counts once
///
/// An application that wants to decide each step makes a Client from Options instead.
///
/// Every function may be called from every thread. Errors are thrown as muster::Error.
/// muster.h says more about each call; link with libmuster.
#ifndef MUSTER_HPP
#define MUSTER_HPP

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "muster.h"

namespace muster {

using Milliseconds = std::chrono::milliseconds;
/// By the server's clock.
using Time = std::chrono::system_clock::time_point;

/// What went wrong. what() is text and remedy in one line.
class Error : public std::runtime_error {
 public:
  explicit Error(const muster_error& e)
      : std::runtime_error(std::string(e.text) + ": " + e.remedy), code(muster_code(e.code)), item(e.item), text(e.text), remedy(e.remedy) {}

  muster_code code;    ///< to test for, such as MUSTER_LIMIT_EXCEEDED
  std::string item;    ///< the license item that it is about, or ""
  std::string text;    ///< what happened
  std::string remedy;  ///< what a person can do next

  /// The code's name, such as "LIMIT_EXCEEDED".
  const char* name() const noexcept { return muster_code_name(code); }
};

/// What to do with a directory that comes from another machine.
enum class Copied : std::uint32_t {
  Continues,  ///< go on as that device: right after a move
  Fails,      ///< throw an Error with MUSTER_COPIED
  IsNew       ///< become a new device with a seat of its own
};

/// A text that may be missing, as std::getenv returns it.
struct Text : std::string {
  Text(const char* text = nullptr) : std::string(text ? text : "") {}
  Text(std::string text) : std::string(std::move(text)) {}
};

/// What a client is opened with. Empty is left out. See muster_options in muster.h.
struct Options {
  std::string directory, vendorKey, product;  ///< required
  Text licenseKey;                            ///< required
  std::uint32_t version = 0;                              ///< the product's major version
  std::string edition, deployment;
  std::vector<std::string> modules;
  std::string chargeWay, validation, clientUuid;
  std::uint32_t instances = 0;
  Copied copied = Copied::Continues;
  Milliseconds farewell{5000};  ///< how long the destructor may send what was added
  std::string label;            ///< what people call this device, such as its host name
  bool noLabel = false;         ///< for start: do not send the host name in the place of a label
  bool quiet = false;           ///< for start: do not write problems to the standard error
};

struct Grant {
  std::string project, licenseId, itemId, chargeWay;
  std::vector<std::string> modules;
  Time issued, activeUntil;
  std::uint32_t instances;
  bool inGrace;  ///< the license has expired, and serves its days of grace
};

struct State {
  std::string clientUuid;
  Time now;
  std::optional<Time> renewAt;    ///< none: now
  std::uint64_t unsent, dropped;  ///< uses
  std::string damaged;            ///< files that were set aside; "" is the rule
};

/// The result of check. See muster_diagnosis in muster.h.
struct Diagnosis {
  bool ok;              ///< an application would be served
  std::string step;     ///< if not, the step that fails, such as "tcp" or "quota"
  muster_code code;     ///< if the server refused, why
  std::string remedy;   ///< what helps with that step
  std::string summary;  ///< the result in one sentence
  std::string report;   ///< all steps of all addresses
};

/// Tests each address of a license key step by step. It takes no seat and counts nothing. What the options
/// leave out fits any license. A failed step is no error.
inline Diagnosis check(const Text& licenseKey, const Options& options = {}, Milliseconds timeout = {});

class Client;

/// Licenses an application in one call: opens a client, checks in unless a stored grant is valid, and starts
/// the background work. Keep the client while the application runs. muster_start_client has the defaults.
[[nodiscard]] inline Client start(Text licenseKey, std::string vendorKey, std::string product, Options options = {});

/// One application on one device. It can be moved, not copied. The destructor sends what
/// was added and closes.
class Client {
 public:
  /// Opens the directory. It does not connect.
  explicit Client(const Options& o) : Client(o, muster_open) {}
  Client(Client&& other) noexcept
      : client_(std::exchange(other.client_, 0)), farewell_(other.farewell_), reports_(other.reports_) {}
  Client& operator=(Client&& other) noexcept {
    std::swap(client_, other.client_);
    std::swap(farewell_, other.farewell_);
    std::swap(reports_, other.reports_);
    return *this;
  }
  ~Client() {
    muster_error e = fresh();
    if (client_ && muster_close(client_, farewell_.count(), &e) && reports_ && e.code != MUSTER_FORKED)
      std::fprintf(stderr, "muster: usage is kept on disk for the next run: %s\n", e.text);
  }

  /// Asks the server for a grant. A time-out of 0 is the default of 10 seconds.
  void checkIn(Milliseconds timeout = {}) {
    call([&](muster_error* e) { return muster_check_in(client_, timeout.count(), e); });
  }
  /// Whether the application may work now. It does not contact the server, and works offline.
  bool valid() const noexcept { return muster_valid(client_, nullptr) == MUSTER_OK; }
  /// Counts usage of a module; "" is none in particular. It is on disk when this returns.
  void add(const std::string& module, std::int64_t count = 1) {
    call([&](muster_error* e) { return muster_add(client_, module.c_str(), count, e); });
  }
  /// Sends all usage, and returns when the server has it.
  void send(Milliseconds timeout = {}) {
    call([&](muster_error* e) { return muster_send(client_, timeout.count(), e); });
  }
  /// Renews the grant and sends usage in the background from now on.
  void start() {
    call([&](muster_error* e) { return muster_start(client_, e); });
  }
  /// The oldest problem of the background work that was not read yet.
  std::optional<Error> problem() {
    muster_error e = fresh();
    const auto code = muster_problem(client_, &e);
    if (code == MUSTER_OK || code == MUSTER_CLOSED || code == MUSTER_FORKED) return std::nullopt;
    return Error(e);
  }
  /// Sends what was added, and gives the device's seat back.
  void release(Milliseconds timeout = {}) {
    call([&](muster_error* e) { return muster_release(client_, timeout.count(), e); });
  }
  /// Sends for at most this long, and closes. Use it in place of the destructor to see the error.
  void close(Milliseconds sending = Milliseconds(5000)) {
    if (client_) call([&](muster_error* e) { return muster_close(std::exchange(client_, 0), sending.count(), e); });
  }

  /// The last grant, also one that is over.
  Grant grant() const {
    muster_grant g{};
    g.struct_size = sizeof g;
    call([&](muster_error* e) { return muster_get_grant(client_, &g, e); });
    Grant grant{g.project, g.license_id, g.item_id, g.charge_way, {}, at(g.issued * 1000), at(g.active_until * 1000), g.instances, g.in_grace != 0};
    char name[256];
    for (std::uint32_t i = 0; i < g.modules && muster_module(client_, i, name, sizeof name, nullptr) == MUSTER_OK; i++) grant.modules.emplace_back(name);
    return grant;
  }
  State state() const {
    muster_state s{};
    s.struct_size = sizeof s;
    call([&](muster_error* e) { return muster_get_state(client_, &s, e); });
    return {s.client_uuid, at(s.now_ms), s.renew_at_ms ? std::optional(at(s.renew_at_ms)) : std::nullopt, s.unsent, s.dropped, s.damaged};
  }

 private:
  friend Client start(Text licenseKey, std::string vendorKey, std::string product, Options options);
  friend Diagnosis check(const Text& licenseKey, const Options& options, Milliseconds timeout);

  template <class Call>
  Client(const Options& o, Call open) : farewell_(o.farewell) {
    callWith(o, [&](const muster_options* options, muster_error* e) { return open(options, &client_, e); });
  }

  template <class Call>
  static void callWith(const Options& o, Call&& f) {
    std::string modules;
    for (const auto& name : o.modules) modules += name + ",";
    muster_options options{};
    options.struct_size = sizeof options;
    options.version = o.version;
    options.directory = o.directory.c_str();
    options.license_key = o.licenseKey.c_str();
    options.vendor_key = o.vendorKey.c_str();
    options.product = o.product.c_str();
    options.edition = o.edition.c_str();
    options.deployment = o.deployment.c_str();
    options.modules = modules.c_str();
    options.charge_way = o.chargeWay.c_str();
    options.validation = o.validation.c_str();
    options.client_uuid = o.clientUuid.c_str();
    options.instances = o.instances;
    options.copied = static_cast<std::uint32_t>(o.copied);
    options.label = o.label.c_str();
    options.no_label = o.noLabel;
    options.quiet = o.quiet;
    call([&](muster_error* e) { return f(&options, e); });
  }

  static Time at(std::int64_t ms) { return Time(Milliseconds(ms)); }
  static muster_error fresh() {
    muster_error e{};
    e.struct_size = sizeof e;
    return e;
  }
  template <class Call>
  static void call(Call&& f) {
    muster_error e = fresh();
    if (f(&e) != MUSTER_OK) throw Error(e);
  }

  muster_client client_ = 0;
  Milliseconds farewell_;
  bool reports_ = false;
};

inline Client start(Text licenseKey, std::string vendorKey, std::string product, Options options) {
  Client client(options, [&](const muster_options* o, muster_client* made, muster_error* e) {
    return muster_start_client(licenseKey.c_str(), vendorKey.c_str(), product.c_str(), o, made, e);
  });
  client.reports_ = !options.quiet;
  return client;
}

inline Diagnosis check(const Text& licenseKey, const Options& options, Milliseconds timeout) {
  muster_diagnosis d{};
  d.struct_size = sizeof d;
  Client::callWith(options, [&](const muster_options* o, muster_error* e) {
    return muster_check(licenseKey.c_str(), o, timeout.count(), &d, e);
  });
  return {d.ok != 0, d.step, muster_code(d.code), d.remedy, d.summary, d.report};
}

}  // namespace muster
#endif

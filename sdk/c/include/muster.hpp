/// muster.hpp: license an application with a muster server, from C++17.
///
///     auto client = muster::start(std::getenv("LICENSE_KEY"), VENDOR_KEY, "Reader");
///     client.add("QR"); // on disk when it returns, counts once
///
/// An application that wants to decide each step makes a Client from Options instead.
///
/// Every function may be called from every thread. Errors are thrown as muster::Error. Calls whose names
/// begin with "try" return a Result instead, and also serve programs that are built without exceptions.
/// muster.h says more about each call; link with libmuster.
#ifndef MUSTER_HPP
#define MUSTER_HPP

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#if __has_include(<filesystem>)
#define MUSTER_FILESYSTEM
#include <filesystem>
#endif
#if !defined(__GLIBCXX__) || defined(_GLIBCXX_HAS_GTHREADS)  // MinGW may have no std::thread
#define MUSTER_THREADS
#include <mutex>
#include <future>
#include <thread>
#endif
#if defined(__cpp_exceptions) || defined(_CPPUNWIND)
#define MUSTER_EXCEPTIONS
#endif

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

/// A value or an Error, as std::expected is in C++23.
template <class T>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::move(value)) {}
  Result(Error error) : value_(std::move(error)) {}

  /// Whether there is a value.
  explicit operator bool() const noexcept { return value_.index() == 0; }
  /// The error, if there is no value.
  const Error& error() const { return std::get<Error>(value_); }
  /// The value. Without one it throws the error, or ends a program that has no exceptions.
  T& value() & {
    if (!*this) raise();
    return std::get<T>(value_);
  }
  T value() && { return std::move(value()); }
  T& operator*() { return value(); }
  T* operator->() { return &value(); }

 private:
  [[noreturn]] void raise() const {
#ifdef MUSTER_EXCEPTIONS
    throw error();
#else
    std::fprintf(stderr, "muster: %s\n", error().what());
    std::abort();
#endif
  }
  std::variant<T, Error> value_;
};

/// Success or an Error.
template <>
class [[nodiscard]] Result<void> : public Result<std::monostate> {
 public:
  Result() : Result<std::monostate>(std::monostate()) {}
  Result(Error error) : Result<std::monostate>(std::move(error)) {}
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

/// How an application waits in the server's queue while all seats are taken.
struct SeatWait {
  Milliseconds time{};  ///< at most a day; 0: a refusal comes at once
  /// Gets the position in the queue, from 1, when it changes. It runs on the thread that waits.
  std::function<void(std::uint32_t)> onPosition = {};
  /// Is asked ten times a second. With true, the wait ends with MUSTER_CLOSED.
  std::function<bool()> cancelled = {};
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
  Milliseconds startTimeout{};  ///< for start: how long it tries to get a grant; 0 is 10 seconds
  std::string released = {};    ///< the day of this application's release, such as "2027-03-01"
  SeatWait waitForSeat = {};    ///< for start. The background work then also queues for a seat that it loses
  std::string portal = {};      ///< with the address of the customers' portal, start and check take a code
  std::string user = {};        ///< the person who has the seat, on any machine
  bool keepSeat = false;        ///< for start: floating and server seats stay taken after the destructor

#ifdef MUSTER_FILESYSTEM
  /// Sets the directory in UTF-8, also on Windows.
  void setDirectory(const std::filesystem::path& path) {
    const auto utf8 = path.u8string();
    directory.assign(utf8.begin(), utf8.end());
  }
#endif
};

struct Grant {
  std::string project, licenseId, itemId, chargeWay;
  std::vector<std::string> modules;
  Time issued, activeUntil;
  std::uint32_t instances;
  bool inGrace;  ///< the license has expired, and serves its days of grace
  std::optional<Time> expires = {}, graceUntil = {};  ///< of the license; none if it has no end
  std::uint64_t quota = 0;                            ///< of the license item, for all devices
  std::string edition = {};                           ///< of the license item; "": any
  std::map<std::string, std::string> values = {};     ///< the vendor's own
  std::optional<Time> updatesUntil = {};              ///< releases from this time on are not covered
  std::chrono::seconds borrowFor = {};                ///< for how long a seat can be borrowed; 0: it can't
  std::string every = {};                             ///< "month" or "year" if the quota starts again
  bool borrowed = false;                              ///< the seat is borrowed until activeUntil
  bool deviceLicense = false;
};

/// What a person enters or scans to get a device license. See muster_device_code in muster.h.
struct DeviceCode {
  std::string text;      ///< the code
  std::string content;   ///< what the QR code holds
  std::string svg;       ///< the QR code as a picture
  std::string terminal;  ///< the QR code in lines, for light text on a dark background
};

struct State {
  std::string clientUuid;
  Time now;
  std::optional<Time> renewAt;    ///< none: now
  std::uint64_t unsent;           ///< uses
  std::string damaged;            ///< files that were set aside; "" is the rule
  std::optional<std::uint64_t> left = {};  ///< see Client::left
};

/// A change of the license that an application may want to show.
struct Event {
  muster_event_kind kind;  ///< to test for, such as MUSTER_EVENT_USED_UP
  std::string name;        ///< of the kind, such as "used-up"
  std::string text;        ///< a sentence for people
  std::uint32_t position = 0;  ///< of MUSTER_EVENT_QUEUED, from 1
};

namespace detail {

inline muster_error fresh() {
  muster_error e{};
  e.struct_size = sizeof e;
  return e;
}

template <class Call>
Result<void> call(Call&& f) {
  muster_error e = fresh();
  if (f(&e) != MUSTER_OK) return Error(e);
  return {};
}

template <class Call>
Result<bool> addCode(Call add, std::uint64_t owner, const std::string& module, std::string_view code) {
  std::uint32_t counted = 0;
  muster_error e = fresh();
  if (add(owner, module.c_str(), code.data(), code.size(), &counted, &e)) return Error(e);
  return counted != 0;
}

template <class Call>
Result<DeviceCode> deviceCode(Call&& read) {
  const auto code = std::make_unique<muster_device_code>();
  code->struct_size = sizeof *code;
  if (const Result<void> done = read(code.get()); !done) return done.error();
  return DeviceCode{code->text, code->content, code->svg, code->terminal};
}

/// Follows a wait to its end, and returns the client of a start, or the feature.
inline Result<muster_client> follow(muster_wait wait, const SeatWait& seat) {
  struct Closer {
    muster_wait wait;
    ~Closer() { muster_wait_close(wait, nullptr); }
  } closer{wait};
  muster_progress progress{};
  progress.struct_size = sizeof progress;
  while (!progress.granted) {
    if (seat.cancelled && seat.cancelled()) muster_wait_close(wait, nullptr);  // the next call tells it
    muster_error e = fresh();
    if (muster_wait_next(wait, 100, &progress, &e)) return Error(e);
    if (progress.position && seat.onPosition) seat.onPosition(progress.position);
  }
  return progress.client;
}

#ifdef MUSTER_THREADS
/// The thread that reads the events of a client until that is closed.
class Listeners {
 public:
  using Listener = std::function<void(const Event&)>;

  Listeners(muster_client client, Listener first) : client_(client) {
    add(std::move(first));
    thread_ = std::thread(run, client, list_);
  }
  ~Listeners() {
    const bool forked = muster_valid(client_, nullptr) == MUSTER_FORKED;  // the thread is the parent's
    if (!thread_.joinable()) return;
    if (forked)
      new (&thread_) std::thread();  // neither join nor detach may touch it
    else if (thread_.get_id() == std::this_thread::get_id())
      thread_.detach();
    else
      thread_.join();
  }
  /// Waits for the thread after the client was closed. A listener may be waiting for the caller, so not for ever.
  void join() {
    if (!thread_.joinable() || thread_.get_id() == std::this_thread::get_id()) return;
    if (muster_valid(client_, nullptr) == MUSTER_FORKED) return;
    if (ended_.wait_for(std::chrono::seconds(5)) == std::future_status::ready) thread_.join();
  }
  void add(Listener listener) {
    const std::lock_guard<std::mutex> lock(list_->guard);
    list_->all.push_back(std::move(listener));
  }

 private:
  struct List {
    std::mutex guard;
    std::vector<Listener> all;
    std::promise<void> ended;

    std::vector<Listener> copy() {
      const std::lock_guard<std::mutex> lock(guard);
      return all;
    }
  };

  static void run(muster_client client, std::shared_ptr<List> list) {
    muster_event e{};
    e.struct_size = sizeof e;
    while (muster_next_event(client, 86400000, &e, nullptr) == MUSTER_OK) {
      if (e.kind == MUSTER_EVENT_NONE) continue;
      for (const auto& listener : list->copy()) tell(listener, {muster_event_kind(e.kind), e.name, e.text, e.position});
    }
    list->ended.set_value();
  }

  static void tell(const Listener& listener, const Event& event) {
#ifdef MUSTER_EXCEPTIONS
    try {
      listener(event);
    } catch (...) {  // it must not end the program, nor keep the event from other listeners
    }
#else
    listener(event);
#endif
  }

  muster_client client_;
  std::shared_ptr<List> list_ = std::make_shared<List>();
  std::future<void> ended_ = list_->ended.get_future();
  std::thread thread_;
};
#endif

}  // namespace detail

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
/// The same as check, without exceptions.
inline Result<Diagnosis> tryCheck(const Text& licenseKey, const Options& options = {}, Milliseconds timeout = {});

/// The code for a device license of this machine. It needs no key and no network. Give the options of start. With
/// the address of the vendor's portal, the QR code is a link to the page that issues the license.
inline DeviceCode deviceCode(const std::string& product, const Options& options = {}, const std::string& portal = "");
/// The same as deviceCode, without exceptions.
inline Result<DeviceCode> tryDeviceCode(const std::string& product, const Options& options = {},
                                        const std::string& portal = "");

class Client;

/// Licenses an application in one call: opens a client, checks in unless a stored grant is valid, and starts
/// the background work. Keep the client while the application runs. muster_start_client has the defaults.
[[nodiscard]] inline Client start(Text licenseKey, std::string vendorKey, std::string product, Options options = {});

/// The same as start, without exceptions.
inline Result<Client> tryStart(Text licenseKey, std::string vendorKey, std::string product, Options options = {});

/// Counts in memory, for thousands of additions a second. See muster_adder in muster.h. It can be moved, not
/// copied. The destructor writes the sums.
class Adder {
 public:
  Adder(Adder&& other) noexcept : adder_(std::exchange(other.adder_, 0)) {}
  Adder& operator=(Adder&& other) noexcept {
    std::swap(adder_, other.adder_);
    return *this;
  }
  ~Adder() {
    if (adder_) muster_adder_close(adder_, nullptr);  // after an error, the client tries once more
  }

  /// Counts usage of a module; "" is none in particular.
  void add(const std::string& module, std::int64_t count = 1) { tryAdd(module, count).value(); }
  /// The same as Client::addCode, in memory.
  bool addCode(const std::string& module, std::string_view code) { return tryAddCode(module, code).value(); }
  /// Writes the sums to disk.
  void flush() { tryFlush().value(); }

  Result<void> tryAdd(const std::string& module, std::int64_t count = 1) {
    return detail::call([&](muster_error* e) { return muster_adder_add(adder_, module.c_str(), count, e); });
  }
  Result<bool> tryAddCode(const std::string& module, std::string_view code) {
    return detail::addCode(muster_adder_add_code, adder_, module, code);
  }
  Result<void> tryFlush() {
    return detail::call([&](muster_error* e) { return muster_adder_flush(adder_, e); });
  }

 private:
  friend class Client;
  explicit Adder(muster_adder adder) : adder_(adder) {}
  muster_adder adder_;
};

/// Holds the seat or the tokens of one module, until the end of its scope. See muster_feature in muster.h. It can be
/// moved, not copied.
class Feature {
 public:
  Feature(Feature&& other) noexcept : feature_(std::exchange(other.feature_, 0)) {}
  Feature& operator=(Feature&& other) noexcept {
    std::swap(feature_, other.feature_);
    return *this;
  }
  ~Feature() {
    if (feature_) muster_feature_close(feature_, nullptr);
  }

  /// Whether the application may use the module now. It does not contact the server.
  bool valid() const noexcept { return muster_feature_valid(feature_, nullptr) == MUSTER_OK; }
  /// Why it is not valid, as Client::reason.
  std::optional<Error> reason() const {
    muster_error e = detail::fresh();
    return muster_feature_valid(feature_, &e) == MUSTER_OK ? std::nullopt : std::optional(Error(e));
  }
  /// Counts usage of the module.
  void add(std::int64_t count = 1) { tryAdd(count).value(); }

  Result<void> tryAdd(std::int64_t count = 1) {
    return detail::call([&](muster_error* e) { return muster_feature_add(feature_, count, e); });
  }

 private:
  friend class Client;
  explicit Feature(muster_feature feature) : feature_(feature) {}
  muster_feature feature_;
};

/// One application on one device. It can be moved, not copied. The destructor sends what
/// was added and closes, see muster_close.
class Client {
 public:
  /// Opens the directory. It does not connect.
  explicit Client(const Options& o) : Client(tryOpen(o).value()) {}
  Client(Client&& other) noexcept { swap(other); }
  Client& operator=(Client&& other) noexcept {
    swap(other);
    return *this;
  }
  ~Client() {
    muster_error e = detail::fresh();
    if (client_ && muster_close(client_, farewell_.count(), &e) && reports_ && e.code != MUSTER_FORKED)
      std::fprintf(stderr, "muster: usage is kept on disk for the next run: %s\n", e.text);
  }

  /// Asks the server for a grant. A time-out of 0 is the default of 10 seconds.
  void checkIn(Milliseconds timeout = {}) { tryCheckIn(timeout).value(); }
  /// Checks in, and waits for a seat. MUSTER_LIMIT_EXCEEDED: the time to wait is over.
  void waitForSeat(const SeatWait& seat, Milliseconds timeout = {}) { tryWaitForSeat(seat, timeout).value(); }
  /// Checks in for a seat that the device keeps without contact until a time. Only release returns it earlier.
  Grant borrow(Time until, Milliseconds timeout = {}) { return tryBorrow(until, timeout).value(); }
  /// Scans or pages that are left of the quota, or of a device license; none where that is not known.
  std::optional<std::uint64_t> remaining() const noexcept {
    std::int64_t uses = -1;
    muster_get_remaining(client_, &uses, nullptr);
    return uses < 0 ? std::nullopt : std::optional(static_cast<std::uint64_t>(uses));
  }
  /// The code for a device license of this client's device.
  DeviceCode deviceCode(const std::string& portal = "") const { return tryDeviceCode(portal).value(); }
  /// Whether the application may work now. It does not contact the server, and works offline.
  bool valid() const noexcept { return muster_valid(client_, nullptr) == MUSTER_OK; }
  /// Why it is not valid: MUSTER_NO_GRANT, MUSTER_GRANT_OVER, MUSTER_CREDIT_USED and others, see muster_valid.
  std::optional<Error> reason() const {
    muster_error e = detail::fresh();
    return muster_valid(client_, &e) == MUSTER_OK ? std::nullopt : std::optional(Error(e));
  }
  /// Uses until the device has to reach the server; none where the license does not limit them.
  std::optional<std::uint64_t> left() const { return state().left; }
  /// Counts usage of a module; "" is none in particular. It is on disk when this returns.
  void add(const std::string& module, std::int64_t count = 1) { tryAdd(module, count).value(); }
  /// Counts 1 and returns true, unless the same code of the module was seen within the last 3 seconds.
  bool addCode(const std::string& module, std::string_view code) { return tryAddCode(module, code).value(); }
  /// Makes an adder that writes its sums each interval.
  Adder adder(Milliseconds interval = Milliseconds(1000)) { return tryAdder(interval).value(); }
  /// Takes the seat of a module, with the options of start. Keep the feature while the module is in use.
  [[nodiscard]] Feature feature(const std::string& module) { return tryFeature(module).value(); }
  /// Sends all usage, and returns when the server has it.
  void send(Milliseconds timeout = {}) { trySend(timeout).value(); }
  /// Renews the grant and sends usage in the background from now on.
  void start() { tryStart().value(); }
  /// The oldest problem of the background work that was not read yet.
  std::optional<Error> problem() {
    muster_error e = detail::fresh();
    const auto code = muster_problem(client_, &e);
    if (code == MUSTER_OK || code == MUSTER_CLOSED || code == MUSTER_FORKED) return std::nullopt;
    return Error(e);
  }
  /// Sends what was added, and gives the device's seat back.
  void release(Milliseconds timeout = {}) { tryRelease(timeout).value(); }
  /// Sends for at most this long, and closes. Use it in place of the destructor to see the error.
  void close(Milliseconds sending = Milliseconds(5000)) { tryClose(sending).value(); }
  /// The last grant, also one that is over.
  Grant grant() const { return tryGrant().value(); }
  State state() const { return tryState().value(); }

#ifdef MUSTER_THREADS
  /// Calls a listener with each event, on a thread of this client. The first listener also gets the events
  /// before it, up to 16. The destructor waits for a listener that runs. What a listener throws is dropped.
  void onEvent(std::function<void(const Event&)> listener) {
    static std::mutex making;
    const std::lock_guard<std::mutex> lock(making);
    if (listeners_) return std::static_pointer_cast<detail::Listeners>(listeners_)->add(std::move(listener));
    listeners_ = std::make_shared<detail::Listeners>(client_, std::move(listener));
  }
#endif

  // The same calls without exceptions.

  static Result<Client> tryOpen(const Options& o) { return make(o, muster_open); }
  Result<void> tryCheckIn(Milliseconds timeout = {}) {
    return detail::call([&](muster_error* e) { return muster_check_in(client_, timeout.count(), e); });
  }
  Result<void> tryWaitForSeat(const SeatWait& seat, Milliseconds timeout = {}) {
    muster_wait wait = 0;
    muster_error e = detail::fresh();
    if (muster_wait_check_in(client_, seat.time.count(), timeout.count(), &wait, &e)) return Error(e);
    if (const auto ended = detail::follow(wait, seat); !ended) return ended.error();
    return {};
  }
  Result<Grant> tryBorrow(Time until, Milliseconds timeout = {}) {
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(until.time_since_epoch());
    muster_error e = detail::fresh();
    if (muster_borrow(client_, seconds.count(), timeout.count(), &e)) return Error(e);
    return tryGrant();
  }
  Result<DeviceCode> tryDeviceCode(const std::string& portal = "") const {
    return detail::deviceCode([&](muster_device_code* code) {
      return detail::call([&](muster_error* e) { return muster_get_device_code(client_, portal.c_str(), code, e); });
    });
  }
  Result<void> tryAdd(const std::string& module, std::int64_t count = 1) {
    return detail::call([&](muster_error* e) { return muster_add(client_, module.c_str(), count, e); });
  }
  Result<bool> tryAddCode(const std::string& module, std::string_view code) {
    return detail::addCode(muster_add_code, client_, module, code);
  }
  Result<Adder> tryAdder(Milliseconds interval = Milliseconds(1000)) {
    muster_adder made = 0;
    muster_error e = detail::fresh();
    if (muster_adder_open(client_, interval.count(), &made, &e)) return Error(e);
    return Adder(made);
  }
  Result<Feature> tryFeature(const std::string& module) {
    muster_wait wait = 0;
    muster_error e = detail::fresh();
    if (muster_wait_feature(client_, module.c_str(), &wait, &e)) return Error(e);
    auto held = detail::follow(wait, seat_);
    if (!held) return held.error();
    return Feature(*held);
  }
  Result<void> trySend(Milliseconds timeout = {}) {
    return detail::call([&](muster_error* e) { return muster_send(client_, timeout.count(), e); });
  }
  Result<void> tryStart() {
    return detail::call([&](muster_error* e) { return muster_start(client_, e); });
  }
  Result<void> tryRelease(Milliseconds timeout = {}) {
    return detail::call([&](muster_error* e) { return muster_release(client_, timeout.count(), e); });
  }
  Result<void> tryClose(Milliseconds sending = Milliseconds(5000)) {
    if (!client_) return {};
    auto closed =
        detail::call([&](muster_error* e) { return muster_close(std::exchange(client_, 0), sending.count(), e); });
#ifdef MUSTER_THREADS
    if (listeners_) std::static_pointer_cast<detail::Listeners>(listeners_)->join();
#endif
    return closed;
  }
  Result<Grant> tryGrant() const {
    muster_grant g{};
    g.struct_size = sizeof g;
    muster_error e = detail::fresh();
    if (muster_get_grant(client_, &g, &e)) return Error(e);
    Grant grant{g.project, g.license_id, g.item_id, g.charge_way, {}, at(g.issued * 1000), at(g.active_until * 1000),
                g.instances, g.in_grace != 0, unlessZero(g.expires * 1000), unlessZero(g.grace_until * 1000), g.quota};
    char name[256];
    for (std::uint32_t i = 0; i < g.modules && muster_module(client_, i, name, sizeof name, nullptr) == MUSTER_OK; i++)
      grant.modules.emplace_back(name);
    readTerms(g, grant);
    return grant;
  }
  Result<State> tryState() const {
    muster_state s{};
    s.struct_size = sizeof s;
    muster_error e = detail::fresh();
    if (muster_get_state(client_, &s, &e)) return Error(e);
    return State{s.client_uuid, at(s.now_ms), unlessZero(s.renew_at_ms), s.unsent, s.damaged,
                 s.limited ? std::optional(s.left) : std::nullopt};
  }

 private:
  friend Result<Client> tryStart(Text licenseKey, std::string vendorKey, std::string product, Options options);
  friend Result<Diagnosis> tryCheck(const Text& licenseKey, const Options& options, Milliseconds timeout);
  friend Result<DeviceCode> tryDeviceCode(const std::string& product, const Options& options,
                                          const std::string& portal);

  void readTerms(const muster_grant& g, Grant& grant) const {
    grant.edition = g.edition;
    grant.updatesUntil = unlessZero(g.updates_until * 1000);
    grant.borrowFor = std::chrono::seconds(g.borrow_seconds);
    grant.every = g.every;
    grant.borrowed = g.borrowed != 0;
    grant.deviceLicense = g.device_license != 0;
    muster_value value{};
    value.struct_size = sizeof value;
    for (std::uint32_t i = 0; i < g.values && muster_get_value(client_, i, &value, nullptr) == MUSTER_OK; i++)
      grant.values[value.name] = value.text;
  }

  Client(muster_client client, Milliseconds farewell) : client_(client), farewell_(farewell) {}

  void swap(Client& other) noexcept {
    std::swap(client_, other.client_);
    std::swap(farewell_, other.farewell_);
    std::swap(reports_, other.reports_);
    std::swap(seat_, other.seat_);
    std::swap(listeners_, other.listeners_);
  }

  template <class Call>
  static Result<Client> make(const Options& o, Call open) {
    muster_client made = 0;
    auto opened = callWith(o, [&](const muster_options* options, muster_error* e) { return open(options, &made, e); });
    if (!opened) return opened.error();
    return Client(made, o.farewell);
  }

  template <class Call>
  static Result<void> callWith(const Options& o, Call&& f) {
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
    options.start_timeout_ms = o.startTimeout.count();
    options.portal = o.portal.c_str();
    options.user = o.user.c_str();
    options.keep_seat = o.keepSeat;
    options.released = o.released.c_str();
    options.wait_for_seat_ms = o.waitForSeat.time.count();
    return detail::call([&](muster_error* e) { return f(&options, e); });
  }

  /// A license may end later than the clock can count, which is 2262 on Linux.
  static Time at(std::int64_t ms) {
    const auto last = std::chrono::duration_cast<Milliseconds>(Time::duration::max());
    return Time(Milliseconds(ms) < last ? Milliseconds(ms) : last);
  }
  static std::optional<Time> unlessZero(std::int64_t ms) { return ms ? std::optional(at(ms)) : std::nullopt; }

  muster_client client_ = 0;
  Milliseconds farewell_{};
  bool reports_ = false;
  SeatWait seat_;  ///< of start, for the features
  std::shared_ptr<void> listeners_;  ///< destroyed after the client is closed, which ends their thread
};

inline Result<Client> tryStart(Text licenseKey, std::string vendorKey, std::string product, Options options) {
  muster_wait wait = 0;
  const auto begun = Client::callWith(options, [&](const muster_options* o, muster_error* e) {
    return muster_wait_start(licenseKey.c_str(), vendorKey.c_str(), product.c_str(), o, &wait, e);
  });
  if (!begun) return begun.error();
  auto started = detail::follow(wait, options.waitForSeat);
  if (!started) return started.error();
  Client client(*started, options.farewell);
  client.reports_ = !options.quiet;
  client.seat_ = std::move(options.waitForSeat);
  return Result<Client>(std::move(client));
}

inline Result<DeviceCode> tryDeviceCode(const std::string& product, const Options& options, const std::string& portal) {
  return detail::deviceCode([&](muster_device_code* code) {
    return Client::callWith(options, [&](const muster_options* o, muster_error* e) {
      return muster_make_device_code(product.c_str(), o, portal.c_str(), code, e);
    });
  });
}

inline DeviceCode deviceCode(const std::string& product, const Options& options, const std::string& portal) {
  return tryDeviceCode(product, options, portal).value();
}

inline Client start(Text licenseKey, std::string vendorKey, std::string product, Options options) {
  return tryStart(std::move(licenseKey), std::move(vendorKey), std::move(product), std::move(options)).value();
}

inline Result<Diagnosis> tryCheck(const Text& licenseKey, const Options& options, Milliseconds timeout) {
  muster_diagnosis d{};
  d.struct_size = sizeof d;
  auto checked = Client::callWith(options, [&](const muster_options* o, muster_error* e) {
    return muster_check(licenseKey.c_str(), o, timeout.count(), &d, e);
  });
  if (!checked) return checked.error();
  return Diagnosis{d.ok != 0, d.step, muster_code(d.code), d.remedy, d.summary, d.report};
}

inline Diagnosis check(const Text& licenseKey, const Options& options, Milliseconds timeout) {
  return tryCheck(licenseKey, options, timeout).value();
}

}  // namespace muster
#endif

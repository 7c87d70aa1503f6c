// This SDK for the conformance suite, sdk/conformance.
#include <dlfcn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <iostream>
#include <map>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include <muster.hpp>

using Object = std::map<std::string, std::string>;

// Appends a character in UTF-8.
static void append(std::string& to, unsigned c) {
  if (c < 0x80) {
    to += char(c);
  } else if (c < 0x800) {
    to += {char(0xc0 | c >> 6), char(0x80 | (c & 63))};
  } else {
    to += {char(0xe0 | c >> 12), char(0x80 | (c >> 6 & 63)), char(0x80 | (c & 63))};
  }
}

static std::string text(const std::string& line, size_t& at) {
  std::string out;
  for (at++; line[at] != '"'; at++) {
    if (line[at] != '\\') {
      out += line[at];
    } else if (line[++at] == 'u') {
      append(out, std::stoul(line.substr(at + 1, 4), nullptr, 16));
      at += 4;
    } else {
      out += line[at] == 'n' ? '\n' : line[at] == 't' ? '\t' : line[at];
    }
  }
  at++;
  return out;
}

// Reads an object of strings and whole numbers.
static Object parse(const std::string& line) {
  Object object;
  for (size_t at = 1; at < line.size() && line[at] != '}';) {
    if (line[at] == ',') at++;
    std::string name = text(line, at), value;
    if (line[++at] == '"') {
      value = text(line, at);
    } else {
      for (; line[at] != ',' && line[at] != '}'; at++) value += line[at];
    }
    object[name] = value;
  }
  return object;
}

static std::string quote(const std::string& text) {
  std::string out = "\"";
  for (char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c == '\n' ? ' ' : c;
  }
  return out + "\"";
}

static std::mutex listening;
static std::string kinds;  // of events, with commas between
static std::unique_ptr<muster::Client> client;

static void note(const muster::Event& event) {
  const std::lock_guard<std::mutex> lock(listening);
  kinds += (kinds.empty() ? "" : ",") + event.name;
  throw std::runtime_error("a listener that throws does no harm");
}

static std::string events() {
  const std::lock_guard<std::mutex> lock(listening);
  return R"({"events": ")" + std::exchange(kinds, "") + "\"}";
}

static std::string heard;  // events with their texts, with bars between
static std::atomic<int> threads, signals;
static std::vector<muster::Adder> adders;

static void hear(const muster::Event& event) {
  thread_local struct Alive {
    Alive() { threads++; }
    ~Alive() { threads--; }
  } alive;
  const std::lock_guard<std::mutex> lock(listening);
  const auto position = event.position ? " " + std::to_string(event.position) : "";
  heard += (heard.empty() ? "" : "|") + event.name + position + ": " + event.text;
}

static void launch(Object& q) {
  if (q.count("handles"))
    for (int number : {SIGTERM, SIGINT}) std::signal(number, [](int) { signals++; });
  muster::Options o;
  o.setDirectory(q["directory"]);
  o.version = std::stoul(q["version"]);
  o.modules = {q["modules"]};
  o.portal = q["portal"];
  o.user = q["user"];
  o.label = q["label"];
  o.keepSeat = q.count("keepSeat");
  if (q.count("waitForSeat")) o.waitForSeat.time = std::chrono::seconds(std::stoll(q["waitForSeat"]));
  client = std::make_unique<muster::Client>(muster::start(q["licenseKey"], q["vendorKey"], q["product"], o));
  muster_finish_at_signals();
  client->onEvent(hear);
}

static std::string takeHeard() {
  const std::lock_guard<std::mutex> lock(listening);
  return R"({"events": )" + quote(std::exchange(heard, "")) + "}";
}

static void hold(Object& q) {
  adders.push_back(client->adder(std::chrono::hours(1)));
  adders.back().add(q["module"], std::stoll(q["count"]));
}

// The open features of each module; the newest comes last. They are never destroyed, so the library ends them.
static auto& features = *new std::map<std::string, std::vector<muster::Feature>>;

template <class Holder>
static std::string valid(const Holder& holder) {
  const auto reason = holder.reason();
  return R"({"valid": )" + std::to_string(holder.valid()) +
         (reason ? R"(, "reason": ")" + std::string(reason->name()) + R"(", "text": )" + quote(reason->what()) + "}"
                 : "}");
}

static void addOften(Object& q) {
  auto adder = client->adder();
  for (auto times = std::stoll(q["count"]); times > 0; times--) adder.add(q["module"]);
}

static void open(Object& q) {
  muster::Options o;
  o.setDirectory(q["directory"]);
  o.licenseKey = q["licenseKey"];
  o.vendorKey = q["vendorKey"];
  o.product = q["product"];
  o.version = std::stoul(q["version"]);
  o.edition = q["edition"];
  o.deployment = q["deployment"];
  o.modules = {q["modules"]};
  o.chargeWay = q["chargeWay"];
  o.validation = q["validation"];
  o.label = q["label"];
  o.user = q["user"];
  o.released = q["released"];
  o.instances = q.count("instances") ? std::stoul(q["instances"]) : 0;
  client = std::make_unique<muster::Client>(o);
}

static std::string failure(const muster::Error& e) {
  return R"({"error": ")" + std::string(e.name()) + R"(", "item": )" + quote(e.item) + R"(, "text": )" +
         quote(e.what()) + "}";
}

static std::string seconds(muster::Time time) { return std::to_string(std::chrono::system_clock::to_time_t(time)); }

static std::string grant() {
  const auto g = client->grant();
  std::string values;
  for (const auto& [name, text] : g.values) values += (values.empty() ? "" : ",") + name + "=" + text;
  return R"({"item": )" + quote(g.licenseId + "/" + g.itemId) + R"(, "edition": )" + quote(g.edition) +
         R"(, "values": )" + quote(values) + R"(, "activeUntil": )" + seconds(g.activeUntil) +
         R"(, "updatesUntil": )" + seconds(g.updatesUntil.value_or(muster::Time())) +
         R"(, "borrowFor": )" + std::to_string(g.borrowFor.count()) + R"(, "every": )" + quote(g.every) +
         R"(, "borrowed": )" + std::to_string(g.borrowed) +
         R"(, "deviceLicense": )" + std::to_string(g.deviceLicense) + "}";
}

static std::string figure(std::optional<std::uint64_t> uses) { return uses ? std::to_string(*uses) : "-1"; }

static std::string deviceCode(Object& q) {
  muster::Options o;
  o.directory = q["directory"];
  return R"({"code": )" + quote(muster::deviceCode(q["product"], o).text) + "}";
}

// A check-in that waits for a seat, on a thread.
class Waiter {
 public:
  explicit Waiter(std::chrono::seconds time) : thread_([this, time] { run(time); }) {}
  ~Waiter() {
    cancelled_ = true;
    thread_.join();
  }
  std::string answer() {
    const std::lock_guard<std::mutex> lock(guard_);
    if (!failed_.empty()) return failed_;
    return R"({"positions": )" + quote(positions_) + R"(, "granted": )" + std::to_string(granted_) + "}";
  }

 private:
  void run(std::chrono::seconds time) {
    const auto moved = [this](std::uint32_t position) {
      const std::lock_guard<std::mutex> lock(guard_);
      positions_ += (positions_.empty() ? "" : ",") + std::to_string(position);
    };
    const auto result = client->tryWaitForSeat({time, moved, [this] { return cancelled_.load(); }});
    const std::lock_guard<std::mutex> lock(guard_);
    granted_ = bool(result);
    if (!result) failed_ = failure(result.error());
  }

  std::mutex guard_;
  std::string positions_, failed_;
  bool granted_ = false;
  std::atomic<bool> cancelled_{false};
  std::thread thread_;
};

static std::unique_ptr<Waiter> waiter;

using Clock = std::chrono::steady_clock;

// Microseconds that the library takes to load. This program has it already, so a child loads another copy.
static std::string load() {
  long took = 0;
  int ends[2];
  if (pipe(ends)) return "{}";
  if (fork() == 0) {
    auto began = Clock::now();
    if (dlopen(std::getenv("SECOND_LIBRARY"), RTLD_NOW | RTLD_LOCAL)) took = (Clock::now() - began) / std::chrono::microseconds(1);
    _exit(write(ends[1], &took, sizeof took) != sizeof took);
  }
  if (read(ends[0], &took, sizeof took) != sizeof took) return "{}";
  wait(nullptr);
  return "{\"linked\": 1, \"microseconds\": " + std::to_string(took) + "}";
}

// The median of so many adds.
static std::string time(Object& q) {
  std::vector<long> times(std::stoul(q["count"]));
  for (auto& t : times) {
    auto began = Clock::now();
    client->add(q["module"]);
    t = (Clock::now() - began) / std::chrono::nanoseconds(1);
  }
  std::nth_element(times.begin(), times.begin() + times.size() / 2, times.end());
  return "{\"nanoseconds\": " + std::to_string(times[times.size() / 2]) + "}";
}

static std::string answer(Object& q) {
  const std::string& op = q["op"];
  if (op == "sdk") return R"({"name": "C and C++", "processes": 0, "version": 8, "datagrams": 1, "features": 1})";
  if (op == "valid") return valid(*client);
  if (op == "feature") features[q["module"]].push_back(client->feature(q["module"]));
  if (op == "featureValid") return valid(features[q["module"]].back());
  if (op == "featureAdd") features[q["module"]].back().add(std::stoll(q["count"]));
  if (op == "closeFeature") features[q["module"]].pop_back();
  if (op == "end") client.reset();
  if (op == "exit") std::exit(0);
  if (op == "grant") return grant();
  if (op == "remaining")
    return R"({"remaining": )" + figure(client->remaining()) + R"(, "left": )" + figure(client->left()) + "}";
  if (op == "borrow") client->borrow(muster::Time(std::chrono::seconds(std::stoll(q["until"]))));
  if (op == "wait") waiter = std::make_unique<Waiter>(std::chrono::seconds(std::stoll(q["seconds"])));
  if (op == "waiting") return waiter->answer();
  if (op == "deviceCode") return deviceCode(q);
  if (op == "ownCode") return R"({"code": )" + quote(client->deviceCode().text) + "}";
  if (op == "events") return events();
  if (op == "addCode") return R"({"counted": )" + std::to_string(client->addCode(q["module"], q["code"])) + "}";
  if (op == "adder") addOften(q);
  if (op == "start") client->onEvent(note), client->start();
  if (op == "launch") launch(q);
  if (op == "heard") return takeHeard();
  if (op == "hold") hold(q);
  if (op == "handled") return R"({"signals": )" + std::to_string(signals) + "}";
  if (op == "throw") throw std::runtime_error("the application fails");
  if (op == "load") return load();
  if (op == "time") return time(q);
  if (op == "open") open(q);
  if (op == "checkIn") client->checkIn();
  if (op == "add") client->add(q["module"], std::stoll(q["count"]));
  if (op == "send") client->send();
  if (op == "release") client->release();
  if (op != "close") return "{}";
  waiter.reset();
  client->close(muster::Milliseconds(0));
  return R"({"threads": )" + std::to_string(threads) + "}";
}

int main() {
  for (std::string line; std::getline(std::cin, line);) {
    Object question = parse(line);
    try {
      std::cout << answer(question) << std::endl;
    } catch (const muster::Error& e) {
      std::cout << failure(e) << std::endl;
    }
  }
}

// An application for a laptop. Without a license key it shows its device code. With one it waits for a seat, and
// borrows it for a week.
#include <cstdlib>
#include <iostream>

#include <muster.hpp>

int main() try {
  const muster::Text licenseKey = std::getenv("LICENSE_KEY"), vendorKey = std::getenv("VENDOR_KEY");
  if (licenseKey.empty()) {
    const auto code = muster::deviceCode("Cad", {}, "https://licenses.example");
    std::cout << code.text << "\n" << code.terminal;
    return 0;
  }
  muster::Options options;
  options.version = 3;
  options.released = "2026-03-01";
  options.waitForSeat.time = std::chrono::minutes(10);
  options.waitForSeat.onPosition = [](auto position) { std::cerr << "position " << position << " in the queue\n"; };
  auto client = muster::start(licenseKey, vendorKey, "Cad", options);
  const auto grant = client.grant();
  for (const auto& [name, text] : grant.values) std::cout << name << "=" << text << "\n";
  if (!grant.deviceLicense) {
    client.borrow(std::chrono::system_clock::now() + std::chrono::hours(7 * 24));
    std::cout << "borrowed\n";
  }
} catch (const muster::Error& error) {
  std::cerr << "travel: " << error.what() << "\n";
  return 1;
}

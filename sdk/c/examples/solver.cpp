// An application with an add-on: it holds the module CFD only while it solves.
#include <cstdlib>
#include <iostream>

#include <muster.hpp>

int main() try {
  muster::Options options;
  options.version = 3;
  const muster::Text vendorKey = std::getenv("VENDOR_KEY");
  auto client = muster::start(std::getenv("LICENSE_KEY"), vendorKey, "Cad", options);
  {
    auto cfd = client.feature("CFD");
    if (cfd.valid()) std::cout << "solving\n";
  }
} catch (const muster::Error& error) {
  std::cerr << "solver: " << error.what() << "\n";
  return 1;
}

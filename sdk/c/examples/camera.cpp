// A reader for a camera, built without exceptions: it counts each frame, and each code once. It has no
// camera; each argument is the code in a frame.
#include <cstdlib>
#include <filesystem>
#include <iostream>

#include <muster.hpp>

static int fail(const muster::Error& error) {
  std::cerr << "camera: " << error.what() << "\n";
  return 1;
}

int main(int argc, char** argv) {
  const muster::Text vendorKey = std::getenv("VENDOR_KEY");  // a real application has it built in

  muster::Options options;
  options.version = 3;
  options.setDirectory(std::filesystem::current_path() / "camera-data");
  auto client = muster::tryStart(std::getenv("LICENSE_KEY"), vendorKey, "Reader", options);
  if (!client) return fail(client.error());
  client->onEvent([](const muster::Event& event) { std::cerr << event.text << "\n"; });

  auto adder = client->tryAdder();
  if (!adder) return fail(adder.error());
  for (int frame = 1; frame < argc; frame++) {
    if (auto reason = client->reason()) return fail(*reason);
    if (auto added = adder->tryAdd("1D"); !added) return fail(added.error());
    auto counted = adder->tryAddCode("QR", argv[frame]);
    if (!counted) return fail(counted.error());
    if (*counted) std::cout << "new: " << argv[frame] << "\n";
  }
}

// Prints what muster::check finds for any license, and for a product that has none.
#include <cstdlib>
#include <iostream>

#include <muster.hpp>

int main() {
  muster::Options other;
  other.product = "Other";
  for (const auto& d : {muster::check(std::getenv("LICENSE_KEY")), muster::check(std::getenv("LICENSE_KEY"), other)})
    std::cout << d.ok << "," << d.step << "," << d.code << ","
              << (d.report.find(d.summary) != std::string::npos) << ";";
}

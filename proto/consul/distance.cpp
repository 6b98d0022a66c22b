#include <proto/consul/distance.hpp>
#include <proto/consul/truncated.hpp>

#include <cmath>

namespace switchyard::consul {
namespace {

constexpr std::vector<double>::size_type dimensions_of(const NetworkCoordinate& coordinate) {
  return coordinate.vec ? coordinate.vec->size() : 0;
}

/// The segment that counts for two sets: the only one of either, the second's first.
std::string_view segment_of(const CoordinateSet& from, const CoordinateSet& to) {
  if (to.size() == 1) return to.begin()->first;
  if (from.size() == 1) return from.begin()->first;
  return "";
}

} // namespace

std::string_view refuse_coordinate(const std::optional<NetworkCoordinate>& coordinate) {
  if (!coordinate) return "invalid coordinate";
  const auto finite = [](double component) { return std::isfinite(component); };
  if (!finite(coordinate->error) || !finite(coordinate->adjustment) ||
      !finite(coordinate->height) ||
      (coordinate->vec && !std::ranges::all_of(*coordinate->vec, finite))) {
    return "invalid coordinate";
  }
  return dimensions_of(*coordinate) == kDimensions ? "" : "incompatible coordinate";
}

std::chrono::nanoseconds distance(const NetworkCoordinate& from, const NetworkCoordinate& to) {
  if (dimensions_of(from) != dimensions_of(to)) return kUnknownDistance;
  double squares = 0;
  for (std::size_t i = 0; i < dimensions_of(from); ++i) {
    const auto difference = (*from.vec)[i] - (*to.vec)[i];
    squares += difference * difference;
  }
  auto seconds = std::sqrt(squares) + from.height + to.height;
  const auto adjusted = seconds + from.adjustment + to.adjustment;
  if (adjusted > 0) seconds = adjusted;
  return std::chrono::nanoseconds{truncated(seconds * 1.0e9)};
}

std::chrono::nanoseconds distance(const CoordinateSet& from, const CoordinateSet& to) {
  const auto segment = segment_of(from, to);
  const auto near = from.find(segment);
  const auto far = to.find(segment);
  if (near == from.end() || far == to.end()) return kUnknownDistance;
  return distance(near->second, far->second);
}

} // namespace switchyard::consul

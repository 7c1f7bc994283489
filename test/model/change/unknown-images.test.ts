import { describeUnknownImages } from "../../../model/change/unknown-images";

test.each([
  ["isolated", "v1.14.1", "v1.14.100", true],
  ["isolated", "v1.14.9", "v1.15.100", true],
  ["isolated", "v1.14.1", "v1.14.9", false],
  ["isolated", "v1.14.100", "v1.15.0", false],
  ["isolated", "v1.14.100", "v1.14.100", false],
  ["public-egress", "v1.14.1", "v1.14.100", false],
])("in the network mode %s, the step from %s to %s stops: %s", (mode, before, after, stops) => {
  expect(describeUnknownImages(mode, before, after) !== undefined).toBe(stops);
});

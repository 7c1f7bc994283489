import { pinnedImages } from "../../../policy/stack/instances";
import { failed, NOT_APPLICABLE, PASS, resource, told, UNKNOWN, undecided } from "../../support/policy/fixture";
import { INSTANCE, TEMPLATE } from "../../support/policy/network-fixture";

const LOOKED_UP = "must not be looked up at each launch";

describe.each([
  [INSTANCE, "ami"],
  [TEMPLATE, "imageId"],
])("pinned-images of %s", (type, property) => {
  const node = (image: unknown) => resource(type, "node", { [property]: image });

  test.each(["ami-0f1e2d3c4b5a69788", "resolve:ssm:/images/talos:7"])("pass for %s", (image) => {
    expect(told(pinnedImages, node(image))).toEqual(PASS);
  });

  test.each(["resolve:ssm:/images/talos", "resolve:ssm:/images/talos:latest"])("fail for %s", (image) => {
    expect(told(pinnedImages, node(image))).toEqual(failed(`node: ${property} ${LOOKED_UP}`));
  });

  test("fail without an image", () => {
    expect(told(pinnedImages, node(undefined))).toEqual(failed(`node: ${property} must name an image`));
  });

  test("pass for an image that the stack registers, before it has an id", () => {
    const image = resource("aws:ec2/ami:Ami", "image", {}, { id: null });
    const before = resource(type, "node", { [property]: UNKNOWN }, { refersTo: { [property]: [image] } });
    expect(told(pinnedImages, image, before)).toEqual(PASS);
  });

  test("cannot be judged if the image is not known", () => {
    expect(told(pinnedImages, node(UNKNOWN))).toEqual(undecided(`node: ${property} is not known`));
  });
});

test("pinned-images leave an instance to its template, and ignore other types", () => {
  const instance = resource(INSTANCE, "node", { launchTemplate: { id: "lt-1" } });
  expect(told(pinnedImages, instance, resource("aws:ec2/subnet:Subnet", "net"))).toEqual(NOT_APPLICABLE);
});

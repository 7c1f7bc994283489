/** Order that no input implies. Only a dependency of a property can cause a replacement. */
import { getRedactedResources } from "../support/stack/recorded-environment";

it.each([
  [/:TargetGroupAttachment::api-/, /:Subnet::network-control-plane-/],
  ...[/:SecurityGroup(?:In|E)gressRule::/, /:NetworkAclRule::/, /:Route::/, /:VpcEndpoint::/, /:Alias::keys-/].map(
    (earlier): [RegExp, RegExp] => [/:Function::reconcile$|:Instance::bastion$/, earlier],
  ),
  [/:Function::reconcile$/, /:Bucket(?:Policy|ServerSideEncryptionConfiguration)::storage-backups$/],
])("%s waits for %s", async (later, earlier) => {
  const resources = await getRedactedResources("staging");
  const urns = resources.map(({ urn }) => urn).filter((urn) => earlier.test(urn));
  const waiting = resources.filter(({ urn }) => later.test(urn));
  expect(Math.min(urns.length, waiting.length)).toBeGreaterThan(0);
  for (const { dependencies, propertyDependencies = {} } of waiting) {
    expect(dependencies).toEqual(expect.arrayContaining(urns));
    expect(
      Object.values(propertyDependencies)
        .flat()
        .filter((urn) => urns.includes(urn)),
    ).toEqual([]);
  }
});

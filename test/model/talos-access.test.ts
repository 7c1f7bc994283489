/** Who gets which role of Talos, and who can sign, as IAM decides it. */
import { buildSigningKeyPolicy } from "../../model/iam/key-policies";
import { planRoles } from "../../model/iam/roles";
import { buildTalosRoleTrustPolicy } from "../../model/talos-access";
import { TALOS_ROLE_NAMES } from "../../model/talos-roles";
import { prodConfig } from "../support/model/environments";
import { simulateSinglePolicy } from "../support/model/iam-evaluator";

const SSO = "aws-reserved/sso.amazonaws.com/eu-central-1/AWSReservedSSO_Platform_";
const role = (name: string) => `arn:aws:iam::111122223333:role/${name}`;
const principal = "arn:aws:iam::111122223333:root";

it.each([
  ["platform", "true", false, ["admin"]],
  ["platform", "false", false, []],
  ["platform", undefined, true, []],
  ["sre", "true", false, ["operator", "reader"]],
  ["sre", undefined, false, ["reader"]],
  ["palisade-prod-deploy", undefined, false, ["reader"]],
  ["stranger", "true", true, []],
  [`${SSO}0a1b`, undefined, false, []],
  [`${SSO}0a1b`, undefined, true, ["admin"]],
])("%s with MFA %s, Identity Center trusted %s, gets %j", (name, mfa, identityCenterRequiresMfa, wanted) => {
  const talos = {
    admin: [role("platform"), role(`${SSO}*`)],
    operator: [role("sre")],
    reader: [role("sre")],
    kubectl: false,
    identityCenterRequiresMfa,
  };
  const config = { ...prodConfig, access: { ...prodConfig.access, talos } };
  const context = {
    "aws:PrincipalArn": role(name),
    ...(mfa === undefined ? {} : { "aws:MultiFactorAuthPresent": mfa }),
  };
  expect(
    TALOS_ROLE_NAMES.filter(
      (one) =>
        simulateSinglePolicy(buildTalosRoleTrustPolicy(config, one), {
          principal,
          action: "sts:AssumeRole",
          context,
        }) === "allowed",
    ),
  ).toEqual(wanted);
});

it("only the two functions can sign", () => {
  const signers = [...planRoles(prodConfig).map(({ arn }) => arn), role("palisade-prod-deploy")].filter((arn) => {
    const context = { "aws:PrincipalArn": arn, "kms:CallerAccount": "111122223333" };
    return (
      simulateSinglePolicy(buildSigningKeyPolicy(prodConfig), {
        principal,
        action: "kms:Sign",
        resource: "*",
        context,
      }) === "allowed"
    );
  });
  expect(signers).toEqual([role("palisade-prod-certificate-monitor"), role("palisade-prod-talosconfig")]);
});

import { changeFacts } from "./node-images";

const policy = JSON.stringify({ Statement: [{ Effect: "Allow", Action: "iam:PassRole", Resource: "*" }] });

export const DEPLOY_PERMISSIONS_MUTATION = changeFacts(
  "deploy-permissions-must-not-escalate",
  "a deploy role that passes every role",
  { deployRole: { hasBoundary: true, policy } },
  "account.deployPermissions[0] allows iam:PassRole, so the deploy role can become an administrator",
);

/** Only for production, so identity/deploy-role.test.ts applies it. */
export const DEPLOY_BOUNDARY_MUTATION = changeFacts(
  "production-deploy-role-must-be-bounded",
  "no boundary",
  { deployRole: { hasBoundary: false } },
  "account.permissionsBoundaryArn is none, so the deploy role can become an administrator",
);

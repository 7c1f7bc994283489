import { createIamPolicyJson } from "../../support/policy/policy-documents";
import type { Mutation } from "./mutation";

export const TRUSTED_RESOURCES_POLICY = "permissions-must-not-change-trusted-resources";
export const CHANGES_FUNCTIONS =
  "which can change Palisade's Lambda functions in this or another environment, in order to read the cluster's CA keys";

export const TRUSTED_RESOURCES_MUTATION: Mutation = {
  rule: TRUSTED_RESOURCES_POLICY,
  change: "a pipeline that may change the code of every function",
  apply: (draft) => {
    const policy = createIamPolicyJson({ Action: "lambda:UpdateFunctionCode", Resource: "*" });
    draft.add("aws:iam/rolePolicy:RolePolicy", "pipeline", { role: "shop-ci", policy }, {});
    return [
      `${TRUSTED_RESOURCES_POLICY} pipeline: policy.Statement[0] allows lambda:UpdateFunctionCode on *, ${CHANGES_FUNCTIONS}`,
    ];
  },
};

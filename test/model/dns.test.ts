import { planDns } from "../../model/network/dns";
import { createStackConfig } from "../support/model/stack-config";

test("the API's name is in the environment's own zone unless another is configured", () => {
  expect(planDns(createStackConfig())).toEqual({
    zone: "test.palisade.internal",
    apiName: "api.test.palisade.internal",
    apiPort: 6443,
  });
  expect(planDns(createStackConfig({ dnsZone: "k8s.example.com" }))).toEqual({
    zone: "k8s.example.com",
    apiName: "api.k8s.example.com",
    apiPort: 6443,
  });
});

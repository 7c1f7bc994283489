# The preview prints this entry. Decide for yourself whether your load balancer should be public before you copy it.
suppressions:
  - urn: "urn:pulumi:staging::shop::aws:lb/loadBalancer:LoadBalancer::shop"
    reason: serves the shop to the internet, over HTTPS and behind WAF
    owner: shop team
    created: 2027-01-01
    digest: sha256:5fb37b8682a0f755f7e503f1da1488b4
    findings:
      - "230d7608846e1f4e INF-23 the value of internal makes the resource public"
      - "a3cdccf4ecbf7b9b INF-23 admits 0.0.0.0/0 through the entry shop in network.loadBalancers"

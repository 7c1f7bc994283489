# The preview prints this entry. Decide for yourself whether your load balancer should be public before you copy it.
suppressions:
  - urn: "urn:pulumi:staging::shop::aws:lb/loadBalancer:LoadBalancer::shop"
    reason: serves the shop to the internet, over HTTPS and behind WAF
    owner: shop team
    created: 2027-01-01
    digest: sha256:ace38410e70f479ffdc325e27ba526d5
    findings:
      - "230d7608846e1f4e INF-23 the value of internal makes the resource public"

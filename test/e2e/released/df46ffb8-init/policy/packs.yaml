# Other policy packs, which preview, gate, up and failover run beside Palisade's.
# See node_modules/palisade/docs/guides/policy-packs.md
packs:
  # - package: "@example/policies"
  # - path: ../policies
  #   config: policy/company.json

# A change here replaces nodes: say so in CHANGELOG.md.
27aa7bf/prod/boot-firewall:
  meaning: 71be81800c71a1b8
  bytes: 766a47e962046483
27aa7bf/prod/worker-general:
  meaning: 1ac9002a070d1d25
  bytes: e4607783fc44fab1
27aa7bf/prod/worker-ingress:
  meaning: b46975dbc090bce0
  bytes: c9aa4b57f27d0c96
27aa7bf/prod/control-plane-a:
  meaning: d00ebcc3d4dbeb62
  bytes: d5937e608b521f24
27369fb/prod/boot-firewall:
  meaning: 71be81800c71a1b8
  bytes: 766a47e962046483
27369fb/prod/worker-general:
  meaning: 099f13a0d9163607
  bytes: e57224df592ed0ea
27369fb/prod/worker-ingress:
  meaning: 0f62c5c24daeae4f
  bytes: b44f135cf2dac363
27369fb/prod/control-plane-a:
  meaning: f3f87bc3bdb5e3e5
  bytes: b4a9a788a1bdea69
27369fb/staging/boot-firewall:
  meaning: 79dbff0eb9413cd1
  bytes: 5e9414fc6c8fe0d3
27369fb/staging/worker-general:
  meaning: 8d8f1f7d18f3c397
  bytes: 2cfdebfac69a7b88
27369fb/staging/control-plane-a:
  meaning: 8186e930f64ba840
  bytes: 60672eea5f293d24
27369fb-init/dev/boot-firewall:
  meaning: 79dbff0eb9413cd1
  bytes: 5e9414fc6c8fe0d3
27369fb-init/dev/worker-general:
  meaning: b6ad13a080979e71
  bytes: 9952f822078d80a2
27369fb-init/dev/control-plane-a:
  meaning: "188e925776821931"
  bytes: 964da9018de3eaaf

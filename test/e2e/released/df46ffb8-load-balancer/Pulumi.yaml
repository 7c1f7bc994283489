name: shop
description: An Application Load Balancer with ACM and WAF, and a Network Load Balancer for a TCP port, on Palisade
main: index.ts
runtime: nodejs

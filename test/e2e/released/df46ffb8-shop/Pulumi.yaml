name: shop
description: A shop with PostgreSQL, S3, a second service and Prometheus, on Palisade
main: index.ts
runtime: nodejs

name: palisade
main: index.ts
runtime: nodejs

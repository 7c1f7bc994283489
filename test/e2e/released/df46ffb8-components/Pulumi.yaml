name: components
main: index.ts
runtime: nodejs

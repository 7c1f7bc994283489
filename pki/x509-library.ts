/** Loads the X.509 library on demand, because loading takes 70 ms and most commands create no certificate. */
export function loadX509Library(): typeof import("@peculiar/x509") {
  require("reflect-metadata");
  return require("@peculiar/x509") as typeof import("@peculiar/x509");
}

/** Kubernetes' quantities (resource.ParseQuantity), without the negative ones, which no container may have. */
const QUANTITY = /^\+?(\d+(?:\.\d*)?|\.\d+)(?:([KMGTPE])i|([numkMGTPE])|[eE]([+-]?\d+))?$/;
/** From 10^-9, in steps of 1000. */
const DECIMAL = "num kMGTPE";
const BINARY = " KMGTPE";

/** Undefined for anything else. */
export function parseQuantity(value: unknown): number | undefined {
  const parts = typeof value === "object" ? null : QUANTITY.exec(String(value).trim());
  if (parts === null) return undefined;
  const [, digits, binary, decimal = " ", exponent] = parts;
  if (binary !== undefined) return Number(digits) * 1024 ** BINARY.indexOf(binary);
  // Parsed instead of multiplied, so that 700m equals 0.7.
  return Number(`${digits}e${exponent ?? 3 * DECIMAL.indexOf(decimal) - 9}`);
}

/** Writes an amount with the largest binary suffix that leaves a whole number, such as "1536Mi", or else as a decimal. */
export function formatQuantity(amount: number): string {
  const power = [...BINARY].findLastIndex((_, index) => amount > 0 && Number.isInteger(amount / 1024 ** index));
  return power > 0 ? `${amount / 1024 ** power}${BINARY[power]}i` : String(Number(amount.toFixed(3)));
}

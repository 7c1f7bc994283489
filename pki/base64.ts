/** Base64 as strict as in Go, whose decoder refuses what lenient ones accept. */

/** Decodes padded base64 in one line. Undefined for anything else, including leftover bits that aren't zero. */
export function decodeBase64(text: string): Buffer | undefined {
  const bytes = Buffer.from(text, "base64");
  return bytes.toString("base64") === text ? bytes : undefined;
}

/** The same for the URL-safe alphabet, with padding. */
export function decodeUrlBase64(text: string): Buffer | undefined {
  return /[+/]/.test(text) ? undefined : decodeBase64(text.replaceAll("-", "+").replaceAll("_", "/"));
}

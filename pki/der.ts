/**
 * Parses just enough DER to find where an element ends and which algorithm signed a certificate. Go rejects a
 * certificate that has trailing bytes, but OpenSSL doesn't check for them.
 */

interface Element {
  readonly start: number;
  readonly end: number;
}

/**
 * Returns the byte range of the contents of the DER element at an offset, or undefined if the element is incomplete.
 */
function elementAt(bytes: Buffer, offset: number): Element | undefined {
  const first = bytes[offset + 1];
  if (first === undefined) return undefined;
  const lengthBytes = first < 0x80 ? 0 : first - 0x80;
  // The length byte 0x80 (indefinite length) is invalid in DER, and no key or certificate needs more than 4 length
  // bytes.
  if (first === 0x80 || lengthBytes > 4 || offset + 2 + lengthBytes > bytes.length) return undefined;
  const length = lengthBytes === 0 ? first : bytes.readUIntBE(offset + 2, lengthBytes);
  const start = offset + 2 + lengthBytes;
  return start + length > bytes.length ? undefined : { start, end: start + length };
}

/** Returns whether the bytes are exactly one DER element, with nothing after it. */
export function isOneElement(bytes: Buffer): boolean {
  return elementAt(bytes, 0)?.end === bytes.length;
}

/** Returns the object identifier, in hexadecimal, of the algorithm that a DER certificate is signed with. */
export function signatureOid(certificate: Buffer): string | undefined {
  const whole = elementAt(certificate, 0);
  const signed = whole && elementAt(certificate, whole.start);
  const algorithm = signed && elementAt(certificate, signed.end);
  const oid = algorithm && elementAt(certificate, algorithm.start);
  return oid && certificate.toString("hex", oid.start, oid.end);
}

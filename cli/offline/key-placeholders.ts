/**
 * Replaces the certificates, certificate requests, public keys, fingerprints and expiry dates in a text with
 * placeholders such as "[CERTIFICATE]". Each offline preview has new throw-away keys, so two previews can be compared
 * only without these values.
 */
export function maskCertificatesAndPublicKeys(text: string): string {
  return (
    text
      .replace(/-----BEGIN (CERTIFICATE|CERTIFICATE REQUEST|PUBLIC KEY)-----[^-]+-----END \1-----/g, "[$1]")
      // This pattern matches a base64-encoded PEM certificate, as in a kubeconfig.
      .replace(/LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0[A-Za-z0-9+/]+=*/g, "[CERTIFICATE]")
      // This pattern matches a P-256 public key without PEM's header and line breaks, which is the form that the Lambda
      // function for the daily certificate check receives.
      .replace(/MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE[A-Za-z0-9+/]{86}==/g, "[PUBLIC KEY]")
      .replace(/(?:[0-9A-F]{2}:){31}[0-9A-F]{2}/g, "[FINGERPRINT]")
      .replace(/[A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d \d{4} GMT/g, "[EXPIRY]")
  );
}

/**
 * Replaces the secrets of a secrets bundle, so that machine configurations can be shown to policies, previews and
 * users.
 */
import type { CertificateAndKey, SecretsBundle } from "../../pki/bundle";

/** The path of a secret or certificate in the secrets bundle, as in talosctl's secrets.yaml: "certs.os.key". */
export type SecretsBundleFieldPath = string;

/**
 * Returns a copy of the secrets bundle in which every value is the result of `replace`, which receives the value's path
 * and text. The paths of public certificates end with ".crt".
 */
export function mapSecretsBundleValues(
  bundle: SecretsBundle,
  replace: (path: SecretsBundleFieldPath, text: string) => string,
): SecretsBundle {
  const { cluster, certs, accepted, retired } = bundle;
  const pair = (name: string, { crt, key }: CertificateAndKey): CertificateAndKey => ({
    crt: replace(`certs.${name}.crt`, crt),
    key: replace(`certs.${name}.key`, key),
  });
  return {
    cluster: { id: replace("cluster.id", cluster.id), secret: replace("cluster.secret", cluster.secret) },
    bootstrapToken: replace("secrets.bootstraptoken", bundle.bootstrapToken),
    secretboxEncryptionSecret: replace("secrets.secretboxencryptionsecret", bundle.secretboxEncryptionSecret),
    trustdToken: replace("trustdinfo.token", bundle.trustdToken),
    certs: {
      etcd: pair("etcd", certs.etcd),
      k8s: pair("k8s", certs.k8s),
      k8sAggregator: pair("k8saggregator", certs.k8sAggregator),
      k8sServiceAccount: { key: replace("certs.k8sserviceaccount.key", certs.k8sServiceAccount.key) },
      os: pair("os", certs.os),
    },
    ...(accepted && { accepted: mapSecretsBundleValues(accepted, replace) }),
    ...(retired && { retired: retired.map((text) => replace("secrets.secretboxencryptionsecret", text)) }),
  };
}

const EMPTY_CERTIFICATE: CertificateAndKey = { crt: "", key: "" };

/**
 * A secrets bundle with placeholders such as "secret:certs.os.key" instead of secrets. The placeholders are known
 * before any secret exists, so that every preview can check a machine configuration.
 */
export const PLACEHOLDER_SECRETS_BUNDLE: SecretsBundle = mapSecretsBundleValues(
  {
    cluster: { id: "", secret: "" },
    bootstrapToken: "",
    secretboxEncryptionSecret: "",
    trustdToken: "",
    certs: {
      etcd: EMPTY_CERTIFICATE,
      k8s: EMPTY_CERTIFICATE,
      k8sAggregator: EMPTY_CERTIFICATE,
      k8sServiceAccount: { key: "" },
      os: EMPTY_CERTIFICATE,
    },
  },
  (path) => `${path.endsWith(".crt") ? "certificate" : "secret"}:${path}`,
);

/**
 * A mock Kubernetes API server. It has a certificate from the cluster's CA, requires a client certificate from that CA,
 * and answers with the client's name and organization.
 */
import { webcrypto } from "node:crypto";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import type { TLSSocket } from "node:tls";
import type { CertificateAndKey } from "../../../../pki/bundle";
import { encodePemBlock } from "../../../../pki/pem";
import { loadX509Library } from "../../../../pki/x509-library";

const P256 = { name: "ECDSA", namedCurve: "P-256" } as const;
const HOUR_MS = 3_600_000;

export class MockApiServer {
  private readonly server: Server;

  private constructor(server: Server) {
    this.server = server;
  }

  static async listen(
    clusterCa: CertificateAndKey,
    serverName: string,
    at = { host: "127.0.0.1", port: 0 },
  ): Promise<MockApiServer> {
    const credentials = await issueApiServerCertificate(clusterCa, serverName);
    const server = createServer(
      { ...credentials, ca: clusterCa.crt, requestCert: true, rejectUnauthorized: true },
      (request, response) => {
        const { subject } = (request.socket as TLSSocket).getPeerCertificate();
        response.end(`${subject.CN} of ${subject.O}`);
      },
    );
    await new Promise<void>((resolve) => server.listen(at, resolve));
    return new MockApiServer(server);
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  close(): void {
    this.server.close();
    this.server.closeAllConnections();
  }
}

/** Issues a server certificate for a DNS name from an ECDSA P-256 CA. The certificate expires after an hour. */
export async function issueApiServerCertificate(
  clusterCa: CertificateAndKey,
  name: string,
): Promise<{ cert: string; key: string }> {
  const x509 = loadX509Library();
  const keys = (await webcrypto.subtle.generateKey(P256, true, ["sign", "verify"])) as webcrypto.CryptoKeyPair;
  const { createPrivateKey } = require("node:crypto") as typeof import("node:crypto");
  const ca = createPrivateKey(clusterCa.key).export({ type: "pkcs8", format: "der" });
  const certificate = await x509.X509CertificateGenerator.create(
    {
      subject: "CN=kube-apiserver",
      issuer: new x509.X509Certificate(clusterCa.crt).subjectName,
      notBefore: new Date(Date.now() - HOUR_MS),
      notAfter: new Date(Date.now() + HOUR_MS),
      publicKey: keys.publicKey,
      signingKey: await webcrypto.subtle.importKey("pkcs8", ca, P256, false, ["sign"]),
      extensions: [new x509.SubjectAlternativeNameExtension([{ type: "dns", value: name }])],
    },
    webcrypto,
  );
  const pkcs8 = Buffer.from(await webcrypto.subtle.exportKey("pkcs8", keys.privateKey));
  return {
    cert: encodePemBlock("CERTIFICATE", Buffer.from(certificate.rawData)),
    key: encodePemBlock("PRIVATE KEY", pkcs8),
  };
}

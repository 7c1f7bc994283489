/**
 * A mock Kubernetes API server. It has a certificate from the cluster's CA, requires a client certificate from that CA,
 * and answers with the client's name and organization.
 */
import { webcrypto } from "node:crypto";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import type { TLSSocket } from "node:tls";
import type { CertificateAndKey } from "../../../../pki/bundle";
import { pemOf } from "../../../../pki/pem";
import { loadX509 } from "../../../../pki/x509-library";

const P256 = { name: "ECDSA", namedCurve: "P-256" } as const;
const HOUR = 3_600_000;

export class ApiServer {
  private readonly server: Server;

  private constructor(server: Server) {
    this.server = server;
  }

  static async listen(
    authority: CertificateAndKey,
    serverName: string,
    at = { host: "127.0.0.1", port: 0 },
  ): Promise<ApiServer> {
    const own = await serverCertificate(authority, serverName);
    const server = createServer(
      { ...own, ca: authority.crt, requestCert: true, rejectUnauthorized: true },
      (request, response) => {
        const { subject } = (request.socket as TLSSocket).getPeerCertificate();
        response.end(`${subject.CN} of ${subject.O}`);
      },
    );
    await new Promise<void>((resolve) => server.listen(at, resolve));
    return new ApiServer(server);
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
export async function serverCertificate(
  authority: CertificateAndKey,
  name: string,
): Promise<{ cert: string; key: string }> {
  const x509 = loadX509();
  const keys = (await webcrypto.subtle.generateKey(P256, true, ["sign", "verify"])) as webcrypto.CryptoKeyPair;
  const { createPrivateKey } = require("node:crypto") as typeof import("node:crypto");
  const ca = createPrivateKey(authority.key).export({ type: "pkcs8", format: "der" });
  const certificate = await x509.X509CertificateGenerator.create(
    {
      subject: "CN=kube-apiserver",
      issuer: new x509.X509Certificate(authority.crt).subjectName,
      notBefore: new Date(Date.now() - HOUR),
      notAfter: new Date(Date.now() + HOUR),
      publicKey: keys.publicKey,
      signingKey: await webcrypto.subtle.importKey("pkcs8", ca, P256, false, ["sign"]),
      extensions: [new x509.SubjectAlternativeNameExtension([{ type: "dns", value: name }])],
    },
    webcrypto,
  );
  const pkcs8 = Buffer.from(await webcrypto.subtle.exportKey("pkcs8", keys.privateKey));
  return { cert: pemOf("CERTIFICATE", Buffer.from(certificate.rawData)), key: pemOf("PRIVATE KEY", pkcs8) };
}

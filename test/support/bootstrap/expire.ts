import "reflect-metadata";
import { createPrivateKey, webcrypto } from "node:crypto";
import { X509Certificate, X509CertificateGenerator } from "@peculiar/x509";

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const dayMs = 86_400_000;

/** The same certificate as if it had been issued a year and a day ago. Tests must not change the clock. */
export async function expire(pem: string, caKey: string): Promise<string> {
  const { serialNumber, subjectName, issuerName, publicKey, extensions } = new X509Certificate(pem);
  const jwk = createPrivateKey(caKey).export({ format: "jwk" });
  const aged = await X509CertificateGenerator.create(
    {
      serialNumber,
      subject: subjectName,
      issuer: issuerName,
      publicKey,
      extensions,
      notBefore: new Date(Date.now() - 366 * dayMs),
      notAfter: new Date(Date.now() - dayMs),
      signingAlgorithm: algorithm,
      signingKey: await webcrypto.subtle.importKey("jwk", jwk, algorithm, false, ["sign"]),
    },
    webcrypto,
  );
  return `${aged.toString("pem")}\n`;
}

import { X509Certificate } from "node:crypto";
import type { Identity } from "../../../clusters/identity.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { Secret } from "../../../internal/kube/model/kinds.ts";
import { expire } from "../bootstrap/expire.ts";

/** Lets the certificates of a hosted control plane expire. Their Secrets are immutable, so they are recreated. */
export async function expireSecrets(
  client: KubeClient,
  namespace: string,
  identity: Identity,
): Promise<void> {
  const api = new KubeApi(client);
  for (const { metadata, data = {} } of await api.list(Secret, { namespace })) {
    const aged = { ...data };
    for (const key of Object.keys(data).filter((name) => name.endsWith(".crt")))
      aged[key] = btoa(await expireLeaf(atob(data[key] ?? ""), identity));
    const { name, labels = {}, annotations = {} } = metadata;
    await api.delete(Secret, { name, namespace });
    await api.create(Secret, {
      metadata: { name, namespace, labels, annotations },
      immutable: true,
      data: aged,
    });
  }
}

async function expireLeaf(pem: string, { ca, etcdCa, frontProxyCa }: Identity): Promise<string> {
  const leaf = new X509Certificate(pem);
  const signer = [ca, etcdCa, frontProxyCa].find(({ certificate }) =>
    leaf.verify(new X509Certificate(certificate).publicKey),
  );
  return leaf.ca || signer === undefined ? pem : expire(pem, signer.privateKey);
}

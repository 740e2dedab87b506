// Finds the credentials with which root on a worker can call the API.
import assert from "node:assert/strict";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { type KubeClient, kubeClient } from "../../../internal/kube/client.ts";
import { KubeError } from "../../../internal/kube/errors.ts";
import { at, listAt, type Part, textAt } from "../../../internal/kube/model/manifest-fields.ts";
import { parse } from "yaml";
import { onMachine } from "../clusters/on-machine.ts";

/** A worker of a test's cluster. */
export interface Worker {
  readonly admin: KubeClient;
  /** The administrator's, for the server and its CA. */
  readonly kubeconfig: string;
  readonly machine: string;
  readonly node: string;
}

/** A kubeconfig's user. */
type Login = Readonly<Record<string, string>>;

/**
 * Prints each small text file that may hold a credential. Images are left out, because they are the same everywhere.
 * It fails on any error but a path that has vanished with its pod.
 */
const search = String.raw`exec 3>&1; ! find /etc /home /opt /root /run /tmp /var \
  \( -path /run/containerd -o -path /var/lib/containerd \) -prune -o -type f -size +0 -size -1024k \
  -exec grep -qIE -e '-----BEGIN|LS0tLS1CRUdJTi|eyJhbGci|token: ' {} \; -exec cat {} \; -exec echo \; \
  2>&1 >&3 | grep -v 'No such file or directory$' >&2`;

/**
 * A client for each user as whom the worker can authenticate, by user name. The caller closes them.
 *
 * @throws AssertionError if the worker has the key of a CA
 */
export async function credentialsOf(worker: Worker): Promise<ReadonlyMap<string, KubeClient>> {
  const files = await onMachine(worker.machine, search);
  const tokens = files.match(/eyJhbGci[\w-]+\.[\w-]+\.[\w-]+|(?<=token: )[a-z\d]{6}\.[a-z\d]{16}/g) ?? [];
  const logins = [...new Set([...tokens, ...(await tokensOfPods(worker))])].map((token) => ({ token }));
  const found = new Map<string, KubeClient>();
  for (const login of [...keyPairsIn(files), ...logins]) {
    const config = parse(worker.kubeconfig) as { readonly users: readonly object[] };
    const users = config.users.map((each) => ({ ...each, user: login }));
    const client = await kubeClient({ kubeconfig: JSON.stringify({ ...config, users }) });
    const name = await userOf(client);
    if (name === undefined || found.has(name)) client.close();
    else found.set(name, client);
  }
  return found;
}

/** The pods that are bound to a node. */
export async function podsOn(admin: KubeClient, node: string): Promise<readonly Part[]> {
  const query = { fieldSelector: `spec.nodeName=${node}` };
  return listAt(await admin.request({ path: "/api/v1/pods", query }), "items");
}

/** A kubelet may request a token for each of its pods, also for one that mounts none. */
async function tokensOfPods({ admin, node }: Worker): Promise<readonly string[]> {
  const tokens = (await podsOn(admin, node)).map(async (pod) => {
    const account = textAt(pod, "spec", "serviceAccountName");
    const path = `/api/v1/namespaces/${textAt(pod, "metadata", "namespace")}/serviceaccounts/${account}/token`;
    return textAt(await admin.request({ method: "POST", path, body: {} }), "status", "token");
  });
  return await Promise.all(tokens);
}

/** Pairs each private key with its certificates, whichever files they are in. */
function keyPairsIn(files: string): readonly Login[] {
  const embedded = files.match(/LS0tLS1CRUdJTi[\w+/=]+/g) ?? [];
  const text = [files, ...embedded.map((each) => Buffer.from(each, "base64").toString())].join("\n");
  const blocks = (label: string): readonly string[] => [
    ...new Set(text.match(new RegExp(`-----BEGIN (${label})-----[\\w+/=\\s]+-----END \\1-----`, "g"))),
  ];
  const certificates = blocks("CERTIFICATE").map((each) => new X509Certificate(each));
  return blocks("(?:RSA |EC )?PRIVATE KEY").flatMap((key) =>
    certificates
      .filter((certificate) => certificate.checkPrivateKey(createPrivateKey(key)))
      .map((certificate) => {
        assert.ok(!certificate.ca, `the worker has the key of ${certificate.subject}`);
        return {
          "client-certificate-data": Buffer.from(certificate.toString()).toString("base64"),
          "client-key-data": Buffer.from(key).toString("base64"),
        };
      }),
  );
}

/** Undefined if the API server does not accept the credential, such as a serving certificate. */
async function userOf(client: KubeClient): Promise<string | undefined> {
  const path = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
  try {
    return String(
      at(await client.request({ method: "POST", path, body: {} }), "status", "userInfo", "username"),
    );
  } catch (error) {
    if (error instanceof KubeError && error.status === 401) return undefined;
    throw error;
  }
}

import { get } from "node:https";
import { get as getPlain } from "node:http";
import { isIPv4 } from "node:net";
import { KeelsonError, messageOf } from "../../internal/errors.ts";
import { readLimited } from "../../internal/toolchain/read-input.ts";
import { sizeLimits } from "../../internal/validation/input-limits.ts";

/** Amazon's service that returns the caller's IP address. */
const service = "https://checkip.amazonaws.com/";
const timeoutMs = 10_000;

/** The public IPv4 address of the machine that runs the program. */
export async function detectPublicIp(url = service): Promise<string> {
  const answer = await fetchText(url).catch((error: unknown) => {
    throw detectionFailed(url, messageOf(error));
  });
  if (!isIPv4(answer)) throw detectionFailed(url, "the response is not an IPv4 address");
  return answer;
}

function fetchText(url: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const open = url.startsWith("https:") ? get : getPlain;
    const request = open(url, { family: 4, timeout: timeoutMs }, (response) => {
      readLimited(response, sizeLimits.response, "the response").then((body) => {
        resolve(body.toString().trim());
      }, reject);
    });
    request.once("timeout", () => request.destroy(new Error("the request timed out")));
    request.once("error", reject);
  });
}

function detectionFailed(url: string, reason: string): KeelsonError {
  return new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot detect this computer's public IP address, which is the default for sshFrom, at ${url}: ${reason}`,
    { fix: 'Set the CIDR blocks that may use SSH, for example sshFrom: ["203.0.113.7/32"]' },
  );
}

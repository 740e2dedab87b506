/** The messages are from Pulumi's pkg/backend/diy/lock.go and pkg/backend/backenderr. */
const refusals = [
  /the stack is currently locked/,
  // Pulumi Cloud answers "[409] Conflict: Another update is currently in progress.", and its other errors have that form too.
  /error: (?:[\w ]+: )*\[(?:401|403|409|429|5\d\d)\] /,
  /pulumi service: request rate-limit exceeded/,
  /PULUMI_ACCESS_TOKEN must be set for login|this command requires logging in|SAML SSO authentication is required/,
];

/** Whether Pulumi's output says that its backend refused or failed a run, which is no fault of the program. */
export function isBackendFailure(output: string): boolean {
  return refusals.some((pattern) => pattern.test(output));
}

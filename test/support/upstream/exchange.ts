import type { IncomingHttpHeaders } from "node:http";
import type { Content } from "./content.ts";

/** A request, as the parts of the stand-in see it. */
export interface Question {
  /** With the origin that the client has used. */
  readonly url: URL;
  readonly headers: IncomingHttpHeaders;
  /** The client's address. */
  readonly client: string;
}

/** An answer, before `Range` and `HEAD` are applied to it. */
export interface Reply {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Content;
}

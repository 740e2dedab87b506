// What `keelson fleet` and the program that it runs tell each other. The CLI must not load Pulumi's SDK for it.

/** Holds the ID of the `keelson fleet` run that started the program. */
export const runVariable = "KEELSON_FLEET_RUN";
/** Holds the path of a lock file that replaces the program's own, in order to preview it or to reserve its sets. */
export const lockVariable = "KEELSON_FLEET_LOCK";
/** Holds a `WaveChannel` as JSON. */
export const wavesVariable = "KEELSON_FLEET_WAVES";

/**
 * Where a program learns that a wave begins. The command sends the wave's clusters, and the program answers with the
 * state of their sets, each as one line of JSON. The command closes the connection when no further wave follows.
 */
export interface WaveChannel {
  /** The Workload whose sets wait for their waves. */
  readonly app: string;
  /** The path of a socket. Only its owner may open the folder, because the answers contain credentials. */
  readonly socket: string;
}

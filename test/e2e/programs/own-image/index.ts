import {
  Config,
  Job,
  Secret,
  useDefaults,
  Volume,
  WebService,
  Worker,
} from "../../../../constructs/index.ts";
import { late, LocalCluster, Workload } from "../../../../stacks/index.ts";

const { TEST_ARCHIVE: archive = "", TEST_ENV_FILE: envFile = "" } = process.env;

const lab = new LocalCluster("lab", {
  workers: 0,
  controlPlane: { schedulable: true },
  platform: { storage: true },
});
const loaded = lab.loadImage("runtimes", { archive });
export const { ref, tag } = loaded;
const image = late(ref);

const ruby = (program: string): readonly string[] => ["ruby3.1", "-rtempfile", "-e", program];
const python = (program: string): readonly string[] => ["python3", "-uc", program];
const rubyTempfile = (mebibytes: number): readonly string[] =>
  ruby(
    `Tempfile.create { |f| ${mebibytes}.times { f.write("x" * 2**20) }; f.flush; puts "wrote #{File.dirname(f.path)}" }`,
  );

const server = `
import http.server, socket, threading
class Health(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if self.headers["X-Probe"] == "kubelet" else 403)
        self.end_headers()
threading.Thread(target=http.server.HTTPServer(("", 8080), Health).serve_forever, daemon=True).start()
echo = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
echo.bind(("", 5353))
while True:
    data, sender = echo.recvfrom(100)
    echo.sendto(data.upper(), sender)
`;

new Workload("apps", {
  clusters: [lab],
  engine: "set",
  app: (chart) => {
    useDefaults(chart, { replicas: 1, shutdownSeconds: 1, size: { cpu: "10m", memory: "256Mi" } });
    const allow = [{ code: "single-replica", reason: "one node" }] as const;

    new Job(chart, "ruby", { image, command: rubyTempfile(1) });
    new Job(chart, "ruby-sticky", { image, command: rubyTempfile(100), tmp: { sticky: true } });
    new Job(chart, "ruby-memory", { image, command: rubyTempfile(100), tmp: { medium: "Memory" } });
    new Job(chart, "python", {
      image: late(tag),
      command: python(
        "import os, tempfile\nf = tempfile.NamedTemporaryFile()\nf.write(b'x')\nprint('wrote', os.path.dirname(f.name))",
      ),
    });
    const source = `class Main { public static void main(String[] args) throws Exception {
      var file = java.nio.file.Files.writeString(java.nio.file.Files.createTempFile("a", "b"), "x");
      System.out.println("wrote " + file.getParent()); } }`;
    new Job(chart, "java", {
      image,
      command: ["java", "-XX:TieredStopAtLevel=1", "/app/Main.java"],
      files: { "/app": new Config(chart, "source", { data: { "Main.java": source } }) },
    });

    const media = new Volume(chart, "media", { size: "10Mi", sameNode: true, whenDeleted: "Delete" });
    const echo = new WebService(chart, "echo", {
      image,
      allow,
      command: python(server),
      port: 8080,
      ports: { echo: "5353/udp" },
      health: { ready: { http: "/", headers: { "X-Probe": "kubelet" }, periodSeconds: 1 } },
      volumes: { media: { path: "/uploads", volume: media, subPath: "uploads" } },
      init: {
        seed: {
          image,
          command: ["sh", "-c", "echo seeded >/seed/file"],
          mounts: { "/seed": { volume: "media", subPath: "uploads" } },
        },
      },
    });
    new Worker(chart, "client", {
      image,
      allow,
      command: ["sleep", "3600"],
      uses: { echo: { service: echo, port: "echo" } },
      access: { to: [] },
      envFrom: [new Secret(chart, "env", { envFile })],
      files: { "/binary": new Config(chart, "binary", { data: { bytes: Buffer.from([0, 255, 128]) } }) },
      volumes: { media: { path: "/media", volume: media } },
      patch: { container: { workingDir: late(Promise.resolve("/media")) } },
    });
  },
});

// Tests and benchmarks need a route to their machines, and must leave the computer's own Docker and Podman alone.
process.env["KEELSON_MACHINE_DRIVER"] = "nspawn";

/**
 * A service that answers every request with "ok", for tests that count lost requests. Writes its port to the file
 * given.
 */
const [portFile = ""] = Deno.args;

Deno.serve({
  hostname: "127.0.0.1",
  port: 0,
  onListen({ port }) {
    Deno.writeTextFileSync(`${portFile}.new`, String(port));
    Deno.renameSync(`${portFile}.new`, portFile);
  },
}, () => new Response("ok"));

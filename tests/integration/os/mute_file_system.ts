/**
 * A FUSE file system that reads every request and answers none. A process that accesses it can't even be killed, as
 * with a dead disk, because the kernel waits for the reply.
 *
 * @module
 */
const REQUEST_BYTES = 1 << 20;
const [INIT, O_RDWR] = [26, 2];
/** The protocol version of the INIT reply, the size of that reply, and the size of a reply header. */
const [MAJOR, MINOR, INIT_BYTES, HEAD_BYTES] = [7, 31, 64, 16];

const text = (words: string) => new TextEncoder().encode(`${words}\0`);

/**
 * Mounts it at `path`, which needs root. Returns a function that shuts it down and so unblocks all waiting processes.
 */
export async function mountMute(path: string): Promise<() => Promise<void>> {
  const libc = Deno.dlopen("libc.so.6", {
    open: { parameters: ["buffer", "i32"], result: "i32" },
    close: { parameters: ["i32"], result: "i32" },
    mount: { parameters: ["buffer", "buffer", "buffer", "u64", "buffer"], result: "i32" },
    read: { parameters: ["i32", "buffer", "usize"], result: "isize", nonblocking: true },
    write: { parameters: ["i32", "buffer", "usize"], result: "isize" },
  });
  const { open, close, mount, read, write } = libc.symbols;
  const fd = open(text("/dev/fuse"), O_RDWR);
  const options = text(`fd=${fd},rootmode=40000,user_id=0,group_id=0`);
  if (fd < 0 || mount(text("mute"), text(path), text("fuse"), 0n, options) !== 0) {
    throw new Error("it can't be mounted");
  }
  const request = new Uint8Array(REQUEST_BYTES);
  await read(fd, request, BigInt(REQUEST_BYTES));
  const requestView = new DataView(request.buffer);
  if (requestView.getUint32(4, true) !== INIT) throw new Error("the first question is not the one for the version");
  const answer = new DataView(new ArrayBuffer(HEAD_BYTES + INIT_BYTES));
  answer.setUint32(0, answer.byteLength, true);
  answer.setBigUint64(8, requestView.getBigUint64(8, true), true);
  answer.setUint32(HEAD_BYTES, MAJOR, true);
  answer.setUint32(HEAD_BYTES + 4, MINOR, true);
  answer.setUint32(HEAD_BYTES + 20, 4_096, true);
  write(fd, new Uint8Array(answer.buffer), BigInt(answer.byteLength));
  // Once a request has been read, the kernel waits for its reply.
  const reading = (async () => {
    while (await read(fd, request, BigInt(REQUEST_BYTES)) > 0n);
  })();
  return async () => {
    await reading;
    close(fd);
    libc.close();
  };
}

import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { jsonBodyOf } from "@/lib/server/http/input";

test("a connection answers its next request after a body that is too long", async () => {
  const server = createServer(async (incoming, response) => {
    // As Next passes a request to a route.
    const init = { method: "POST", body: incoming, duplex: "half" } as unknown as RequestInit;
    const body = await jsonBodyOf(new Request("http://127.0.0.1/", init)).catch(({ message }) => message);
    response.end(JSON.stringify(body));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  onTestFinished(() => {
    socket.destroy();
    server.close();
  });
  const post = async (body: string): Promise<string> => {
    socket.write(`POST / HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
    return String(await once(socket, "data"));
  };
  expect(await post(`"${"x".repeat(300_000)}"`)).toContain("at most 65536 bytes");
  expect(await post('"next"')).toContain('"next"');
});

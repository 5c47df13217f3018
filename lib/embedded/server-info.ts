import { connect } from "node:net";

const ANSWER_WITHIN_MS = 500;
const ANSWER_BYTES_MAX = 64 * 1024;

/** The part of INFO that shows whether the server of this console is ready. */
interface ServerInfo {
  readonly pid: number;
  readonly isLoading: boolean;
}

/** Sends INFO to a port; null when nothing listens there, or it is not a Redis server. */
export function readServerInfo(port: number): Promise<ServerInfo | null> {
  return new Promise((resolve) => {
    const socket = connect({ port, host: "127.0.0.1" });
    let text = "";
    const end = (answer: ServerInfo | null) => {
      socket.destroy();
      resolve(answer);
    };
    socket.setTimeout(ANSWER_WITHIN_MS, () => end(null));
    socket.on("error", () => end(null));
    socket.on("close", () => end(null));
    socket.on("data", (bytes) => {
      text += bytes.toString("latin1");
      const pid = /process_id:(\d+)\r/.exec(text)?.[1];
      const loading = /\nloading:(\d)\r/.exec(text)?.[1];
      if (pid !== undefined && loading !== undefined) end({ pid: Number(pid), isLoading: loading === "1" });
      else if (text.startsWith("-") || text.length > ANSWER_BYTES_MAX) end(null);
    });
    socket.write("INFO\r\n");
  });
}

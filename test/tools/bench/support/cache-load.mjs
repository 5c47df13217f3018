// An application that overwrites random keys of a cache. Argument: JSON of [port, prefix, number of keys, writes per second].

import { connect } from "node:net";

/** @type {[number, string, number, number]} */
const [port, prefix, keys, perSecond] = JSON.parse(process.argv[2] ?? "");
const socket = connect(port, "127.0.0.1").setNoDelay().resume();
const startedAt = performance.now();
let written = 0;

setInterval(() => {
  let text = "";
  for (; written < ((performance.now() - startedAt) * perSecond) / 1000; written += 1)
    text += `SET ${prefix}:${Math.floor(Math.random() * keys)} '{"stock":${written}}' EX 3600\r\n`;
  if (text !== "") socket.write(text);
}, 5);

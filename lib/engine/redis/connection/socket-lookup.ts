import type { LookupFunction, Socket } from "node:net";
import { clearTimeout, setTimeout } from "../timers";
import { CauseError, LOOKUP_TIMED_OUT } from "./cause";
import { CONNECT_TIMEOUT_MS } from "./client-options";
import { nameLookups } from "./name-lookups";

/** A lookup is given up this much before the connect timeout, whose error would not name the cause, milliseconds. */
const BEFORE_CONNECT_TIMEOUT_MS = 100;

/**
 * Opens a socket whose host name is resolved through `nameLookups`.
 *
 * @param open must pass `lookup` to `net.connect` or `tls.connect`
 */
export function openWithLookup<Opened extends Socket>(
  open: (lookup: LookupFunction) => Opened,
  connectTimeoutMs: number = CONNECT_TIMEOUT_MS,
): Opened {
  let onCloseWithoutConnection = (): void => {};
  const socket = open((host, options, done) => {
    const stopWaiting = (): void => {
      clearTimeout(timer);
      removeListener();
    };
    const timeOut = (): void => {
      stopWaiting();
      done(new CauseError(LOOKUP_TIMED_OUT), "");
    };
    const timer = setTimeout(timeOut, Math.max(connectTimeoutMs, CONNECT_TIMEOUT_MS) - BEFORE_CONNECT_TIMEOUT_MS);
    let removeListener = (): void => {};
    onCloseWithoutConnection = stopWaiting;
    removeListener = nameLookups.request(host, options, (result, reportFailure) => {
      stopWaiting();
      onCloseWithoutConnection = reportFailure;
      done(...result);
    });
  });
  const onClose = (): void => onCloseWithoutConnection();
  return socket.once("close", onClose).once("connect", () => socket.off("close", onClose));
}

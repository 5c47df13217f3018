import { type MonitorLine, MonitorLines } from "@/lib/trace/parse/monitor-lines";

/** @param printed one line of MONITOR, without its end */
export function toMonitorLine(printed: string): MonitorLine {
  const [line] = new MonitorLines().read(Buffer.from(`${printed}\r\n`, "latin1"));
  if (line === undefined) throw new Error("no line was read");
  return line;
}

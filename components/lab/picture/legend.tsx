import type { ReactNode } from "react";

const MARKS: readonly (readonly [mark: ReactNode, meaning: string])[] = [
  [
    <rect key="bar" {...{ x: 1, y: 2, width: 26, height: 10, rx: 3 }} fill="var(--mute)" fillOpacity={0.35} />,
    "Client considers its lock valid",
  ],
  [line(4), "Token on a quorum"],
  [line(1.5), "Token below quorum: another client may acquire"],
  [
    <rect key="hatch" {...{ x: 1, y: 4, width: 26, height: 6, rx: 3 }} fill="url(#lab-hatch)" stroke="var(--bad)" />,
    "Two holders",
  ],
  [
    <text key="cross" {...{ x: 14, y: 12, fontSize: 13, textAnchor: "middle" }} fill="var(--bad)">
      ✕
    </text>,
    "Refused",
  ],
];

export function Legend() {
  return (
    <ul aria-label="Legend" className="mt-2 flex flex-wrap gap-x-5 gap-y-1 text-[13px] text-mute">
      {MARKS.map(([mark, meaning]) => (
        <li key={meaning} className="flex items-center gap-1.5">
          <svg aria-hidden viewBox="0 0 28 14" className="h-3.5 w-7 shrink-0">
            {mark}
          </svg>
          {meaning}
        </li>
      ))}
    </ul>
  );
}

function line(width: number): ReactNode {
  return <line {...{ x1: 1, x2: 27, y1: 7, y2: 7 }} stroke="var(--mute)" strokeWidth={width} />;
}

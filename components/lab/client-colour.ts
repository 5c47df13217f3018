/** Green, amber and red are reserved for states. */
const HUES = [300, 220, 345, 260];

/** The colour of a client and its tokens, in the diagram and the timeline. */
export function clientColour(client: string | null): string {
  if (client === null) return "var(--mute)";
  // IDs end in consecutive letters or digits, starting at A or 1.
  const hue = HUES[(client.charCodeAt(client.length - 1) - 1) % HUES.length];
  return `oklch(var(--client-lightness) 0.12 ${hue})`;
}

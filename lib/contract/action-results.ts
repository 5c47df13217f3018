/** What a force-expire or revoke will do, and did, on one node. Labels on pages and in the CLI; the API keeps its own names. */
export const NODE_RESULT_LABELS = {
  deleted: { will: "key will be deleted", did: "key deleted" },
  revoked: { will: "token will be replaced, TTL kept", did: "token replaced, TTL kept" },
  changed: { will: "other token: skipped", did: "other token: skipped" },
  gone: { will: "no key", did: "no key" },
  unreachable: { will: "unreachable: key may remain", did: "unreachable: key may remain" },
} as const;

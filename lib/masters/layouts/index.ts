// lib/masters/layouts: how other clients write their locks. Recognises a lock by its key, names its holder, and describes how it can be released.
// All of this is pure. A recognition never contains the token. The additional keys of a client are never taken for locks. A release compares the key
// with what was read before it changes anything.
export { type Bytes, bytesOf } from "./bytes";
export * from "./certainty";
export type { DeclaredLayout } from "./declared";
export { globMatcher, prefixesOf } from "./glob";
export {
  isGuardMarker,
  isHelperKey,
  isNameTooLong,
  LOCK_LIKE_NAME,
  NAME_LENGTH_MAX,
  PROGRESS_SUFFIX,
} from "./helper-keys";
export { findNeighbor, type Neighbor } from "./hold-sources";
export { adviseOnField, hasJobArguments } from "./job-queues";
export type { FairQueueKeys, Identity, KeySample, LocksOn, Recognition, WaiterProbe, WaiterSource } from "./layout";
export { hasCredentialWord, hasLockWord } from "./lock-words";
export { REVOKED_LAYOUT_ID, revokedValue } from "./operator";
export { areUnlockKeys, parseFairChannel, parseThread, type Thread } from "./redisson";
export { compareAndDelete, type ReleaseRecipe } from "./release";
export { KNOWN_LAYOUTS, type Layouts, layoutsWith, NUMBER_LAYOUT_ID, recogniseByAgreement } from "./table";
export { isEpochMs } from "./times";

/** Namespace of the program's keys in a stack file. Apart from check.ts, which takes long to load. */
export const NAMESPACE = "palisade";

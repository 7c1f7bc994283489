/**
 * The namespace of Palisade's keys in a stack file. The constant has its own module because check.ts is slow to load.
 */
export const CONFIG_NAMESPACE = "palisade";

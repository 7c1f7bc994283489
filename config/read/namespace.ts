/**
 * The namespace of Palisade's keys in a stack file. The constant has its own module, so that importing it doesn't load
 * the slow module check.ts.
 */
export const CONFIG_NAMESPACE = "palisade";

/** Exports the handlers of all Lambda functions. The handlers share most of their code, so they share one bundle. */
export { backup, restoreTest } from "./backup";
export { certificateMonitor, talosconfig } from "./certificates";
export { handler } from "./reconcile";

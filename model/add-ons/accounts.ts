/** Service accounts of add-ons that have AWS rights. Their roles name them, and their charts make them. */
export const VOLUME_DRIVER = { namespace: "kube-system", name: "ebs-csi-controller-sa" } as const;
export const CLUSTER_AUTOSCALER = { namespace: "kube-system", name: "cluster-autoscaler" } as const;
export const CERT_MANAGER = { namespace: "cert-manager", name: "cert-manager" } as const;
export const LOG_FORWARDER = { namespace: "kube-system", name: "log-forwarder" } as const;
export const WORKER_LOG_FORWARDER = { namespace: "kube-system", name: "log-forwarder-worker" } as const;

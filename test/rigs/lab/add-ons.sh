#!/bin/sh
# Stands in for two add-ons: approves the kubelets' serving certificates, and removes the taint that nodes have until the AWS cloud controller
# knows them. It runs inside the lab, and ends with it. Arguments: "keep" or "remove" for the taint, then kubectl with its options.
# The lab has no EventBridge to call the reconcile function for a new worker, so this approves its client certificate too.
taint=$1
shift
waiting='{{range .items}}{{if and (eq .spec.signerName "kubernetes.io/kubelet-serving" "kubernetes.io/kube-apiserver-client-kubelet") (not .status.conditions)}}{{.metadata.name}} {{end}}{{end}}'
# Each call of kubectl takes a fifth of a second of CPU time, which real add-ons can't spare.
[ "$taint" = keep ] && pause=6 || pause=2
while sleep $pause; do
  requests=$("$@" get certificatesigningrequests --output go-template="$waiting" 2>/dev/null)
  # Unquoted, so that each request is an argument of its own.
  [ -z "$requests" ] || "$@" certificate approve $requests
  [ "$taint" = keep ] || "$@" taint nodes --all node.cloudprovider.kubernetes.io/uninitialized- >/dev/null 2>&1
done

global: { scrape_interval: 30s }
scrape_configs:
  - job_name: kubelets
    kubernetes_sd_configs: [{ role: node }]
    scheme: https
    # The cluster's CA signs the kubelets' certificates.
    tls_config: { ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
    authorization: { credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token }
  - job_name: pods
    kubernetes_sd_configs: [{ role: pod }]
    relabel_configs:
      # The network policies admit the scraper to ports with these names.
      - source_labels: [__meta_kubernetes_pod_container_port_name]
        regex: metrics|http-metrics
        action: keep
      - { source_labels: [__meta_kubernetes_namespace], target_label: namespace }
      - { source_labels: [__meta_kubernetes_pod_name], target_label: pod }

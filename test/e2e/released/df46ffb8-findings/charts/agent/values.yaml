hostPath: /var/log

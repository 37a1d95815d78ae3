# Scrape your registrars as the job "rserpool", and your servers as another one. docs/metrics.md says what to do about each alert.
groups:
  - name: rserpool
    rules:
      - alert: RegistrarDown
        expr: up{job="rserpool"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The registrar {{ $labels.instance }} does not answer

      - alert: AllRegistrarsDown
        expr: absent(up{job="rserpool"} == 1) # also when service discovery lists none
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: No registrar answers, so no server can join its pool

      - alert: RegistrarVanished
        expr: count(up{job="rserpool"}) < quantile_over_time(0.9, count(up{job="rserpool"})[1d:1m])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Service discovery lists only {{ $value }} registrars, fewer than usual

      - alert: RegistrarNotReady
        expr: rserpool_registrar_ready == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The registrar {{ $labels.instance }} runs, but serves nobody

      - alert: RegistrarsDoNotSeeEachOther
        expr: rserpool_registrar_peers < scalar(sum(up{job="rserpool"})) - 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The registrar {{ $labels.instance }} knows only {{ $value }} others

      # Prometheus remembers the pool: a registrar that was restarted has never heard of it.
      - alert: PoolVanished
        expr: >-
          max by (pool) (max_over_time(rserpool_registrar_pool_elements{state="serving"}[1d])) > 0
          unless max by (pool) (rserpool_registrar_pool_elements{state="serving"}) > 0
          and on () max(rserpool_registrar_ready) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The pool {{ $labels.pool }} has no server in service

      - alert: FewServers
        expr: max by (pool) (rserpool_registrar_pool_elements{state="serving"}) > 0 < 2 # write how many you need
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The pool {{ $labels.pool }} has only {{ $value }} in service

      - alert: ServersSick
        expr: max by (pool) (rserpool_registrar_pool_servers{state="sick"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: In the pool {{ $labels.pool }}, the health check fails at {{ $value }} of the servers

      - alert: ServersExpired
        expr: max by (pool) (rserpool_registrar_pool_servers{state="expired"}) > 0
        labels: { severity: critical }
        annotations:
          summary: In the pool {{ $labels.pool }}, clients refuse the certificate of {{ $value }} of the servers

      # If your certificates live for less than a month, write a shorter time here and in the next alert.
      - alert: ServerCertificateExpires
        expr: min by (pool) (rserpool_registrar_pool_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: The certificate of a server of the pool {{ $labels.pool }} has less than 14 days left

      - alert: CertificateExpires
        expr: rserpool_registrar_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.instance }} has less than 14 days left

      - alert: ReloadFailed
        expr: rserpool_registrar_reload_failed == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The registrar {{ $labels.instance }} cannot use its new certificates or access file

      - alert: AccessDenied
        expr: >-
          increase(rserpool_registrar_access_denials_total[10m]) + increase(rserpool_registrar_scope_conflicts_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: The registrar {{ $labels.instance }} denies an identity or another operation scope

      - alert: ServersDie
        expr: >-
          sum by (reason) (increase(rserpool_registrar_removals_total{reason=~"expired|keep-alive-unanswered|association-lost|adoption-failed|reported"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Servers have left their pools without saying so ({{ $labels.reason }})

      - alert: RequestsRefused
        expr: sum by (instance, cause) (increase(rserpool_registrar_rejections_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: The registrar {{ $labels.instance }} refuses requests ({{ $labels.cause }})

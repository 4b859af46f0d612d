# Alerts for edges, alone or in a fleet. `severity: page` wakes somebody, as users are hurt or will be soon. `ticket` can wait
# for the morning. Nothing here fires for 4xx, a full cache or evictions, which are no faults.
groups:
  # Requests that the edges fail: at most 0.05 % over 30 days, in each region by itself, so that a small one is not lost among the
  # others. Each alert needs a least number of events, so that a handful of requests wakes nobody.
  - name: meridian-faults
    rules:
      # The allowance of a month is gone in two days, or in five.
      - alert: MeridianEdgeFaults
        expr: |
          (
            sum by (region) (rate(meridian_edge_error_answers_total{side="edge"}[1h])) / sum by (region) (rate(meridian_edge_requests_total[1h])) > 0.0072
            and sum by (region) (rate(meridian_edge_error_answers_total{side="edge"}[5m])) / sum by (region) (rate(meridian_edge_requests_total[5m])) > 0.0072
            and sum by (region) (increase(meridian_edge_error_answers_total{side="edge"}[1h])) > 100
          ) or (
            sum by (region) (rate(meridian_edge_error_answers_total{side="edge"}[6h])) / sum by (region) (rate(meridian_edge_requests_total[6h])) > 0.003
            and sum by (region) (rate(meridian_edge_error_answers_total{side="edge"}[30m])) / sum by (region) (rate(meridian_edge_requests_total[30m])) > 0.003
            and sum by (region) (increase(meridian_edge_error_answers_total{side="edge"}[6h])) > 100
          )
        labels: { severity: page }
        annotations:
          summary: >-
            The edges of {{ or $labels.region "the fleet" }} themselves fail {{ $value | humanizePercentage }} of all requests.
          runbook: docs/runbooks/edges.md#meridianedgefaults
          panel: "/d/meridian-fleet?viewPanel=1"
      # It is gone in ten days, or just before the month ends.
      - alert: MeridianEdgeFaultsCreeping
        expr: |
          (
            sum by (region) (rate(meridian_edge_error_answers_total{side="edge"}[1d])) / sum by (region) (rate(meridian_edge_requests_total[1d])) > 0.0015
            and sum by (region) (rate(meridian_edge_error_answers_total{side="edge"}[2h])) / sum by (region) (rate(meridian_edge_requests_total[2h])) > 0.0015
            and sum by (region) (increase(meridian_edge_error_answers_total{side="edge"}[1d])) > 100
          ) or (
            sum by (region) (rate(meridian_edge_error_answers_total{side="edge"}[3d])) / sum by (region) (rate(meridian_edge_requests_total[3d])) > 0.0005
            and sum by (region) (rate(meridian_edge_error_answers_total{side="edge"}[6h])) / sum by (region) (rate(meridian_edge_requests_total[6h])) > 0.0005
            and sum by (region) (increase(meridian_edge_error_answers_total{side="edge"}[3d])) > 100
          )
        labels: { severity: ticket }
        annotations:
          summary: >-
            The edges of {{ or $labels.region "the fleet" }} themselves have failed {{ $value | humanizePercentage }} of all requests over a long period.
          runbook: docs/runbooks/edges.md#meridianedgefaultscreeping
          panel: "/d/meridian-fleet?viewPanel=1"
  # Hits whose first byte takes longer than 25 ms: at most 0.1 % over 30 days.
  - name: meridian-latency
    rules:
      - alert: MeridianHitsSlow
        expr: |
          1 - sum by (region) (rate(meridian_edge_first_byte_seconds_bucket{result="hit",le="0.025"}[1h]))
              / sum by (region) (rate(meridian_edge_first_byte_seconds_count{result="hit"}[1h])) > 0.0144
          and 1 - sum by (region) (rate(meridian_edge_first_byte_seconds_bucket{result="hit",le="0.025"}[5m]))
              / sum by (region) (rate(meridian_edge_first_byte_seconds_count{result="hit"}[5m])) > 0.0144
          and sum by (region) (increase(meridian_edge_first_byte_seconds_count{result="hit"}[1h])) > 10000
        labels: { severity: page }
        annotations:
          summary: >-
            {{ $value | humanizePercentage }} of the hits in {{ or $labels.region "the fleet" }} take longer than 25 ms.
          runbook: docs/runbooks/edges.md#meridianhitsslow
          panel: '/d/meridian-region?viewPanel=2&var-region={{ or $labels.region ".*" }}'
  # What goes wrong at one edge.
  - name: meridian-edge
    rules:
      # Without any node there are no purges either, and MeridianNoCommands says so. An edge that has reached no node since it started
      # has no silence to tell of: there the time since its start counts.
      - alert: MeridianEdgeHearsNoPurges
        expr: |
          (
            meridian_edge_control_silence_seconds > 240
            or time() - process_start_time_seconds > 240
            and on (instance) meridian_edge_control_streams_total{event="failed"} > 0
            unless on (instance) meridian_edge_control_silence_seconds
          )
          and on (instance) sum by (instance) (rate(meridian_edge_requests_total[5m])) > 0
          unless on () max(up{job=~"meridian-control.*"}) == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: >-
            {{ $labels.instance }} serves clients and has had no event from the control plane for {{ $value | humanizeDuration }}.
            It may show what was purged.
          runbook: docs/runbooks/edges.md#meridianedgehearsnopurges
          panel: "/d/meridian-region?viewPanel=6&var-instance={{ $labels.instance }}"
      - alert: MeridianCertificateEnds
        expr: meridian_edge_certificate_left_seconds < 3 * 86400
        labels: { severity: page }
        annotations:
          summary: >-
            The certificate of {{ $labels.listener }} at {{ $labels.instance }} ends in {{ $value | humanizeDuration }}.
          runbook: docs/runbooks/edges.md#meridiancertificateends
          panel: "/d/meridian-region?viewPanel=17&var-instance={{ $labels.instance }}"
      # Certificates that edges have from the control plane are renewed when ten days are left.
      - alert: MeridianCertificateEndsSoon
        expr: meridian_edge_certificate_left_seconds < 9 * 86400
        labels: { severity: ticket }
        annotations:
          summary: >-
            The certificate of {{ $labels.listener }} at {{ $labels.instance }} ends in {{ $value | humanizeDuration }}.
          runbook: docs/runbooks/edges.md#meridiancertificateendssoon
          panel: "/d/meridian-region?viewPanel=17&var-instance={{ $labels.instance }}"
      - alert: MeridianRenewalFails
        expr: max(meridian_edge_acme_certificates{hosts="configured",state="ending"}) > 0
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $value }} certificates that come by ACME have less than a sixth of their life left. Run `meridian certificates`.
          runbook: docs/runbooks/edges.md#meridianrenewalfails
          panel: "/d/meridian-region?viewPanel=18"
      - alert: MeridianHostWithoutCertificate
        expr: max(meridian_edge_acme_certificates{hosts="configured",state="missing"}) > 0
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $value }} hosts have not got their first certificate. Run `meridian certificates`.
          runbook: docs/runbooks/edges.md#meridianhostwithoutcertificate
          panel: "/d/meridian-region?viewPanel=18"
      - alert: MeridianSiteWithoutOrigin
        expr: |
          sum by (site) (rate(meridian_edge_origin_failures_total[5m])) / sum by (site) (rate(meridian_edge_origin_requests_total[5m])) > 0.95
          and sum by (site) (increase(meridian_edge_origin_failures_total[5m])) > 10
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: >-
            No edge gets answers from any origin of {{ $labels.site }}. Tell the owner of the site.
          runbook: docs/runbooks/edges.md#meridiansitewithoutorigin
          panel: "/d/meridian-site?viewPanel=6&var-site={{ $labels.site }}"
      # Every second answer of the site's origins takes longer than 2.5 s.
      - alert: MeridianOriginSlow
        expr: |
          1 - sum by (site) (rate(meridian_edge_site_first_byte_seconds_bucket{from="origin",le="2.5"}[5m]))
              / sum by (site) (rate(meridian_edge_site_first_byte_seconds_count{from="origin"}[5m])) > 0.5
          and sum by (site) (increase(meridian_edge_site_first_byte_seconds_count{from="origin"}[5m])) > 20
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: >-
            The origins of {{ $labels.site }} take longer than 2.5 s for {{ $value | humanizePercentage }} of their answers. Tell the
            owner of the site.
          runbook: docs/runbooks/edges.md#meridianoriginslow
          panel: "/d/meridian-site?viewPanel=3&var-site={{ $labels.site }}"
      - alert: MeridianCacheDistrusted
        expr: meridian_edge_control_distrust == 1
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.instance }} may lack purges, and asks the origin about everything that it has stored.
          runbook: docs/runbooks/edges.md#meridiancachedistrusted
          panel: "/d/meridian-region?viewPanel=41&var-instance={{ $labels.instance }}"
      - alert: MeridianJournalFails
        expr: increase(meridian_edge_control_journal_failures_total[15m]) > 0
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.instance }} cannot write its journal, so it acknowledges no purges.
          runbook: docs/runbooks/edges.md#meridianjournalfails
          panel: "/d/meridian-region?viewPanel=42&var-instance={{ $labels.instance }}"
      - alert: MeridianSsdUnused
        expr: max by (instance) (meridian_edge_ssd_state{state=~"off|read-only"}) == 1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.instance }} stores nothing on its SSD.
          runbook: docs/runbooks/edges.md#meridianssdunused
          panel: "/d/meridian-cache?viewPanel=30&var-instance={{ $labels.instance }}"
      - alert: MeridianLimitReached
        expr: sum by (instance, limit) (increase(meridian_edge_limit_reached_total{limit=~"connections|fills|served_at_once|reserve"}[5m])) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.instance }} turns requests away, because `{{ $labels.limit }}` is reached.
          runbook: docs/runbooks/edges.md#meridianlimitreached
          panel: "/d/meridian-region?viewPanel=10&var-instance={{ $labels.instance }}"
      - alert: MeridianEdgeOverloaded
        expr: sum by (instance, cause) (increase(meridian_edge_overload_shed_total[2m])) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.instance }} is overloaded ({{ $labels.cause }}) and refuses requests.
          runbook: docs/runbooks/edges.md#meridianedgeoverloaded
          panel: "/d/meridian-region?viewPanel=70&var-instance={{ $labels.instance }}"
      - alert: MeridianConfigRefused
        expr: increase(meridian_edge_config_reloads_total{result="failed"}[15m]) > 0
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.instance }} has refused its new configuration. The old one is in force until the edge starts again.
          runbook: docs/runbooks/edges.md#meridianconfigrefused
          panel: "/d/meridian-changes?viewPanel=21"
      - alert: MeridianFewDescriptorsLeft
        expr: |
          process_open_fds / process_max_fds > 0.8
          and on (instance) meridian_build_info
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors.
          runbook: docs/runbooks/edges.md#meridianfewdescriptorsleft
          panel: "/d/meridian-region?viewPanel=16&var-instance={{ $labels.instance }}"
      - alert: MeridianLogLinesLost
        expr: increase(meridian_edge_log_lines_dropped_total[15m]) > 0
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.instance }} loses lines of its access log.
          runbook: docs/runbooks/edges.md#meridianloglineslost
          panel: "/d/meridian-region?viewPanel=50&var-instance={{ $labels.instance }}"
      - alert: MeridianSpansLost
        expr: increase(meridian_edge_spans_total{result="lost"}[15m]) > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.instance }} loses traces.
          runbook: docs/runbooks/edges.md#meridianspanslost
          panel: "/d/meridian-region?viewPanel=54&var-instance={{ $labels.instance }}"
      - alert: MeridianNamesOutOfDate
        expr: meridian_edge_names_out_of_date_seconds > 3600
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.instance }} uses addresses of origins that name servers have not confirmed for {{ $value | humanizeDuration
            }}.
          runbook: docs/runbooks/edges.md#meridiannamesoutofdate
          panel: "/d/meridian-site?viewPanel=27"
      - alert: MeridianAccessKeysUnusable
        expr: meridian_edge_access_sources_failing > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.instance }} cannot read keys or users that a site requires.
          runbook: docs/runbooks/edges.md#meridianaccesskeysunusable
          panel: "/d/meridian-cache?viewPanel=72&var-instance={{ $labels.instance }}"
      - alert: MeridianGeoFileUnusable
        expr: meridian_edge_geo_file_current == 0
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.instance }} cannot read {{ $labels.file }}, and uses older data.
          runbook: docs/runbooks/edges.md#meridiangeofileunusable
          panel: "/d/meridian-region?viewPanel=53&var-instance={{ $labels.instance }}"
  # Of every program. These need jobs whose names begin with `meridian`.
  - name: meridian-programs
    rules:
      - alert: MeridianNoEdge
        expr: sum by (job) (up{job=~"meridian-edge.*"}) == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: >-
            No edge of {{ $labels.job }} answers Prometheus.
          runbook: docs/runbooks/edges.md#meridiannoedge
          panel: "/d/meridian-fleet?viewPanel=12"
      - alert: MeridianDown
        expr: up{job=~"meridian.*"} == 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.instance }} ({{ $labels.job }}) does not answer Prometheus.
          runbook: docs/runbooks/edges.md#meridiandown
          panel: "/d/meridian-fleet?viewPanel=12"
      - alert: MeridianRestarts
        expr: |
          changes(process_start_time_seconds[30m]) > 3
          and on (instance) meridian_build_info
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.instance }} has started {{ $value }} times in 30 minutes.
          runbook: docs/runbooks/edges.md#meridianrestarts
          panel: "/d/meridian-fleet?viewPanel=21"
      - alert: MeridianBug
        expr: increase(meridian_bugs_total[1h]) > 0
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.instance }} has detected an internal error.
          runbook: docs/runbooks/edges.md#meridianbug
          panel: "/d/meridian-fleet?viewPanel=22"
      - alert: MeridianVersionsDiffer
        expr: count by (program) (count by (program, version) (meridian_build_info)) > 1
        for: 1d
        labels: { severity: ticket }
        annotations:
          summary: >-
            {{ $labels.program }} has run in {{ $value }} versions for a day.
          runbook: docs/runbooks/edges.md#meridianversionsdiffer
          panel: "/d/meridian-fleet?viewPanel=20"
      # It always fires. If it does not arrive, alerts are not delivered.
      - alert: MeridianWatchdog
        expr: vector(1)
        labels: { severity: none }
        annotations:
          summary: >-
            Alerts are delivered.
          runbook: docs/runbooks/edges.md#meridianwatchdog
          panel: "/d/meridian-fleet?viewPanel=6"

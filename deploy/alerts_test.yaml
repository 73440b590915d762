# Unit tests for alerts.yaml: promtool test rules alerts_test.yaml
#
# Each test compares the complete set of firing alerts. TestAlertTestsUseRealSeries in cmd/etcd-drill reproduces each situation and checks
# that the input series are those that etcd-drill writes, apart from measurements such as durations. The test run ends at time 0.
rule_files: [alerts.yaml]
evaluation_interval: 5m

tests:
  - name: passed
    interval: 5m
    input_series:
      - {series: 'etcd_drill_last_run_timestamp_seconds{command="check",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_passed{command="check",name="main"}', values: 1+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rpo"}', values: 1+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rto"}', values: 1+0x360}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25h
        exp_samples: []

  - name: corrupt backup
    interval: 5m
    input_series:
      - {series: 'etcd_drill_last_run_timestamp_seconds{command="check",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_passed{command="check",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_failure{command="check",name="main",reason="verification"}', values: 1+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rpo"}', values: 0+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rto"}', values: 0+0x360}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25h
        exp_samples:
          - labels: 'ALERTS{alertname="EtcdBackupTestFailed",alertstate="firing",severity="critical",
              command="check",name="main",reason="verification"}'
            value: 1

  - name: backup too old
    interval: 5m
    input_series:
      - {series: 'etcd_drill_last_run_timestamp_seconds{command="check",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_passed{command="check",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_failure{command="check",name="main",reason="backup_age"}', values: 1+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rpo"}', values: 0+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rto"}', values: 1+0x360}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25h
        exp_samples:
          - labels: 'ALERTS{alertname="EtcdBackupTooOld",alertstate="firing",severity="critical",
              command="check",name="main",reason="backup_age"}'
            value: 1

  - name: restore too slow
    interval: 5m
    input_series:
      - {series: 'etcd_drill_last_run_timestamp_seconds{command="check",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_passed{command="check",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_failure{command="check",name="main",reason="target"}', values: 1+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rpo"}', values: 1+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rto"}', values: 0+0x360}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25h
        exp_samples:
          - labels: 'ALERTS{alertname="EtcdBackupTargetMissed",alertstate="firing",severity="warning",
              command="check",name="main",reason="target"}'
            value: 1

  - name: missing backup
    interval: 5m
    input_series:
      - {series: 'etcd_drill_last_run_timestamp_seconds{command="check",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_passed{command="check",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_failure{command="check",name="main",reason="no_verdict"}', values: 1+0x360}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25h
        exp_samples:
          - labels: 'ALERTS{alertname="EtcdBackupTestNoVerdict",alertstate="firing",severity="warning",
              command="check",name="main"}'
            value: 1

  - name: timeout
    interval: 5m
    input_series:
      - {series: 'etcd_drill_last_run_timestamp_seconds{command="check",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_passed{command="check",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_failure{command="check",name="main",reason="no_verdict"}', values: 1+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rpo"}', values: 0+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rto"}', values: 0+0x360}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25h
        exp_samples:
          - labels: 'ALERTS{alertname="EtcdBackupTestNoVerdict",alertstate="firing",severity="warning",
              command="check",name="main"}'
            value: 1

  - name: job stopped running
    interval: 5m
    input_series:
      - {series: 'etcd_drill_last_run_timestamp_seconds{command="check",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_passed{command="check",name="main"}', values: 1+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rpo"}', values: 1+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rto"}', values: 1+0x360}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 26h
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 27h
        exp_samples:
          - labels: 'ALERTS{alertname="EtcdBackupTestDidNotRun",alertstate="firing",severity="warning",
              command="check",name="main"}'
            value: 1

  - name: never ran
    interval: 5m
    input_series: []
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 2h
        exp_samples:
          - labels: 'ALERTS{alertname="EtcdBackupTestNeverRan",alertstate="firing",severity="warning",
              command="check"}'
            value: 1

  - name: one of two jobs failed
    interval: 5m
    input_series:
      - {series: 'etcd_drill_last_run_timestamp_seconds{command="check",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_passed{command="check",name="main"}', values: 1+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rpo"}', values: 1+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rto"}', values: 1+0x360}
      - {series: 'etcd_drill_last_run_timestamp_seconds{command="check",name="events"}', values: 0+0x360}
      - {series: 'etcd_drill_passed{command="check",name="events"}', values: 0+0x360}
      - {series: 'etcd_drill_failure{command="check",name="events",reason="verification"}', values: 1+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="events",target="rpo"}', values: 0+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="events",target="rto"}', values: 0+0x360}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25h
        exp_samples:
          - labels: 'ALERTS{alertname="EtcdBackupTestFailed",alertstate="firing",severity="critical",
              command="check",name="events",reason="verification"}'
            value: 1

  - name: rehearsal did not pass
    interval: 5m
    input_series:
      - {series: 'etcd_drill_last_run_timestamp_seconds{command="check",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_passed{command="check",name="main"}', values: 1+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rpo"}', values: 1+0x360}
      - {series: 'etcd_drill_target_met{command="check",name="main",target="rto"}', values: 1+0x360}
      - {series: 'etcd_drill_last_run_timestamp_seconds{command="rehearse",name="events"}', values: 0+0x360}
      - {series: 'etcd_drill_passed{command="rehearse",name="events"}', values: 0+0x360}
      - {series: 'etcd_drill_failure{command="rehearse",name="events",reason="no_verdict"}', values: 1+0x360}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25h
        exp_samples:
          - labels: 'ALERTS{alertname="EtcdRehearsalDidNotPass",alertstate="firing",severity="warning",
              command="rehearse",name="events"}'
            value: 1

  - name: backups fail
    interval: 5m
    input_series:
      - {series: 'etcd_drill_last_run_timestamp_seconds{command="backup",name="main"}', values: 0+300x360}
      - {series: 'etcd_drill_passed{command="backup",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_failure{command="backup",name="main",reason="no_verdict"}', values: 1+0x360}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 4h
        exp_samples:
          - labels: 'ALERTS{alertname="EtcdNoRecentVerifiedBackup",alertstate="firing",severity="critical",command="backup",name="main"}'
            value: 1

  - name: backups have stopped
    interval: 5m
    input_series:
      - {series: 'etcd_drill_last_run_timestamp_seconds{command="backup",name="main"}', values: 0+0x360}
      - {series: 'etcd_drill_passed{command="backup",name="main"}', values: 1+0x360}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 2h
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 4h
        exp_samples:
          - labels: 'ALERTS{alertname="EtcdNoRecentVerifiedBackup",alertstate="firing",severity="critical",command="backup",name="main"}'
            value: 1

# The cluster requires certificates, and has users, roles and leases that the restore must keep.
name: Users and leases
auth: true
tls: true
keys: 300
workers: 4
steps:
  - request: user-grant-role
  - request: lease-attach
  - backup: nightly
  - wipe: quorum
  - restore: nightly
  - request: lease-revoke
  - compare

# Five members cannot be divided evenly between two sites. If the site with three is lost, the other two cannot elect a leader. Here, the
# link between the sites fails first, so the survivors also lack the last writes.
# Based on https://github.com/patroni/patroni/issues/1182
name: The larger data center is lost
members: 5
zones: {east: [m1, m2, m3], west: [m4, m5]}
steps:
  - move-leader: m1
  - partition: west
  - writes: 200          # west lacks these
  - wipe: east
  - backup: {name: survivor, from: m4}
  - restore: survivor    # reports those writes as lost

#!/bin/sh
# A copy of this machine, with a systemd and a network of its own: machine.sh DIR. It prints the number of its first process, shows
# DIR/files as /packages, and is gone once standard input ends. Nothing that happens in it changes this machine.
# Run it as root in a mount namespace of its own (unshare --mount).
set -eu
cd "$1"
mkdir -p files machine
mount -t tmpfs -o mode=755 machine machine
cd machine
mkdir changes work root cgroup
mount -t overlay -o "lowerdir=/,upperdir=$PWD/changes,workdir=$PWD/work" machine root
mkdir root/packages
mount --bind -o ro ../files root/packages
mount -t cgroup2 cgroup2 cgroup
mkdir cgroup/raftbank-$$
(
  echo 0 >cgroup/raftbank-$$/cgroup.procs
  exec unshare --pid --fork --mount --net --uts --ipc --cgroup sh -euc '
    read -r pid _ </proc/self/stat # outside
    cd root
    for dir in dev run tmp; do mount -t tmpfs -o mode=755 tmpfs $dir; done
    cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty dev/
    ln -s pts/ptmx dev/ptmx # its systemd mounts pts
    mount -t proc proc proc
    mount --bind proc/sys proc/sys
    mount -o remount,bind,ro proc/sys # else its systemd sets the parameters of our kernel
    mount -t sysfs -o ro sysfs sys
    mount -t cgroup2 cgroup2 sys/fs/cgroup
    echo "$pid" | tee ../pid
    pivot_root . . # after a chroot, a process that joins a container would get our root directory
    umount --lazy .
    cd /
    exec env -i container=raftbank PATH=/usr/sbin:/usr/bin:/sbin:/bin /lib/systemd/systemd --unit=basic.target'
) &
cat >/dev/null
kill -KILL "$(cat pid)"
wait
find cgroup/raftbank-$$ -depth -type d -exec rmdir {} +

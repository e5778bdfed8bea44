#!/bin/sh
# service_layer.sh IMAGE PACKAGE...: creates the image that service_layer.py describes.
# It needs a mount namespace of its own and $PASSWORD, and prints the release of PostgreSQL.
set -eu
image=$1
shift
truncate -s 2G "$image"
mkfs.ext4 -q -O ^has_journal "$image"
top=$(mktemp -d)
trap 'umount -R -l "$top"; rmdir "$top"' EXIT
mount -o loop,discard "$image" "$top"
cd "$top"
mkdir root work merged
mount -t overlay -o lowerdir=/,upperdir=root,workdir=work overlay merged
mount -t tmpfs -o mode=755 tmpfs merged/run
mount --rbind /dev merged/dev

export DEBIAN_FRONTEND=noninteractive
export INSTALL="apt-get install -qq -y --no-install-recommends --no-upgrade $*"
mkdir -p merged/run/debs/partial
download() { $INSTALL --download-only -o "Dir::Cache::archives=$top/merged/run/debs"; }
download >&2 || { apt-get update -qq && download; } >&2

# Whatever a package starts has no network, and ends with this shell.
cat > merged/run/install <<'END'
hostname lab
ip link set lo up
printf '#!/bin/sh\nexit 101\n' > /usr/sbin/policy-rc.d
chmod 755 /usr/sbin/policy-rc.d
# The databases are created below, and the machine's own must not show through.
rm -rf /etc/postgresql /var/lib/postgresql/* /var/lib/mysql /var/lib/redis/*
mkdir -p /etc/postgresql-common/createcluster.d
echo 'create_main_cluster = false' > /etc/postgresql-common/createcluster.d/lab.conf
rm -f /var/lib/man-db/auto-update
$INSTALL -o Dir::Cache::archives=/run/debs -o Dpkg::Use-Pty=0 \
    -o Dpkg::Options::=--force-unsafe-io -o Dpkg::Options::=--force-confold > /run/log 2>&1 ||
    { cat /run/log; exit 1; }
rm /usr/sbin/policy-rc.d

# Debian 12's pgsql agent never ends its start otherwise: crm_attribute takes -INFINITY for an option.
sed -i 's|crm_attribute -p \$@|crm_master -l reboot $@|' /usr/lib/ocf/lib/heartbeat/ocf-shellfuncs

# Apache leaves port 80 to nginx.
sed -i 's/Listen 80$/Listen 8080/; s/\*:80>/*:8080>/' /etc/apache2/ports.conf /etc/apache2/sites-available/000-default.conf
echo 'ServerName www.example.org' > /etc/apache2/conf-enabled/name.conf
echo 'It works.' > /var/www/html/index.html

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 3650 -subj /CN=shop.example.org \
    -keyout /run/key -out /run/certificate 2> /dev/null
(umask 077; cat /run/certificate /run/key > /etc/ssl/private/shop.pem)

cat >> /etc/redis/redis.conf <<EOT
bind 0.0.0.0
requirepass $PASSWORD
masterauth $PASSWORD
repl-diskless-sync-delay 0
EOT

cat > /etc/mysql/mariadb.conf.d/90-cluster.cnf <<EOT
[mysqld]
bind-address = 0.0.0.0
skip-name-resolve
innodb_buffer_pool_size = 32M
innodb_log_file_size = 4M
EOT
# The package creates no database if the machine has it already.
rm -rf /var/lib/mysql
install -d -o mysql -g mysql /var/lib/mysql
mariadb-install-db --user=mysql --skip-test-db > /run/log 2>&1 || { cat /run/log; exit 1; }
mariadbd --user=mysql --bootstrap > /run/log 2>&1 <<EOT || { cat /run/log; exit 1; }
FLUSH PRIVILEGES;
CREATE DATABASE app;
CREATE TABLE app.writes (value VARCHAR(100));
GRANT ALL ON app.* TO app@'%' IDENTIFIED BY '$PASSWORD';
EOT
mkdir -p /run/shared /srv/db
cp -a /var/lib/mysql /run/shared/
mkfs.ext4 -q -d /run/shared /run/shared.img 96M > /dev/null

release=$(ls /usr/lib/postgresql | sort -n | tail -n 1)
# Small WAL segments are quick to fill and to copy.
pg_createcluster --start-conf=disabled --locale=C.UTF-8 "$release" main -- --wal-segsize=1 --no-sync > /dev/null
echo "host app app 10.10.0.0/24 scram-sha-256
host replication postgres 10.10.0.0/24 trust" >> "/etc/postgresql/$release/main/pg_hba.conf"
pg_conftool "$release" main set listen_addresses '*'
pg_conftool "$release" main set shared_buffers 16MB
pg_conftool "$release" main set wal_keep_size 8MB
pg_conftool "$release" main set wal_retrieve_retry_interval 1s
single() { runuser -u postgres -- "/usr/lib/postgresql/$release/bin/postgres" --single -F \
    -c exit_on_error=on -c log_checkpoints=off -D "/etc/postgresql/$release/main" "$1" > /dev/null; }
single postgres <<EOT
CREATE ROLE app LOGIN PASSWORD '$PASSWORD' IN ROLE pg_monitor
CREATE DATABASE app OWNER app STRATEGY file_copy
EOT
single app <<EOT
CREATE TABLE writes (value text)
ALTER TABLE writes OWNER TO app
EOT
echo "$release" > /run/release
END
unshare --net --uts --ipc --pid --fork --mount-proc="$top/merged/proc" chroot merged sh -eu /run/install >&2
cp --sparse=always merged/run/shared.img .
# A folder for each loop device that the shared disk may get: the lab cannot create device files, and the
# agent Filesystem would unmount a single one that is bound into the node.
python3 -c '
import os, stat
for minor in range(256):
    os.makedirs(f"devices/{minor}")
    os.mknod(f"devices/{minor}/scsi-shared", stat.S_IFBLK | 0o660, os.makedev(7, minor))'
cat merged/run/release

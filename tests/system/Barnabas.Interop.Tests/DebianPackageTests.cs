namespace Barnabas.Interop.Tests;

/// <summary>Installs, upgrades and purges the Debian package with dpkg.</summary>
public sealed class DebianPackageTests
{
    [Fact]
    public async Task A_new_installation_has_a_loopback_service_private_configuration_and_tools_for_all_users()
    {
        var output = await IsolatedShell.RunAsync(
            """
            dpkg -i $packages/barnabas_*_amd64.deb > installed 2>&1 || { cat installed; exit 1; }
            ! command -v systemd-analyze > /dev/null || systemd-analyze verify barnabas.service 2>&1 | grep barnabas.service || true
            stat -c '%U %a' /var/lib/barnabas
            find /etc/barnabas -perm /o=rwx -o ! -group barnabas
            grep -rE '^[^#]*(/tmp|state\.dir|://:|0\.0\.0\.0)' /etc/barnabas || true
            command=$(sed -n 's/^ExecStart=//p' /usr/lib/systemd/system/barnabas.service)
            (cd /; exec runuser -u barnabas -- env LOG_DIR=/var/log/barnabas $command) > said 2>&1 &
            await /var/log/barnabas/server.log 'started'
            runuser -u nobody -- kafka-topics --bootstrap-server localhost:9092 --create --topic hello-kafka 2>&1
            runuser -u nobody -- kafka-topics.sh --bootstrap-server localhost:9092 --list 2>&1
            barnabas topics list
            ss -ltnH | awk '$4 !~ /127\.0\.0\.1|\[::1\]/'
            ls /var/lib/barnabas | grep hello
            dpkg --purge barnabas 2>&1 | grep 'records stay'
            """
        );
        Assert.Equal(
            [
                "barnabas 750",
                "Created topic hello-kafka.",
                "hello-kafka",
                "hello-kafka",
                "hello-kafka-0",
                "barnabas: the records stay in /var/lib/barnabas; remove them by hand when nobody needs them",
            ],
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
    }

    [Fact]
    public async Task The_other_services_are_disabled_run_as_their_own_users_on_loopback_and_are_purged()
    {
        var output = await IsolatedShell.RunAsync(
            """
            install_package() { dpkg -i $packages/barnabas_*_amd64.deb > installed 2>&1 || { cat installed; exit 1; }; }
            enabled() { ls /etc/systemd/system/multi-user.target.wants | grep barnabas- || true; }
            install_package; enabled
            ln -s /usr/lib/systemd/system/barnabas-connect.service /etc/systemd/system/multi-user.target.wants/
            install_package; enabled
            find /etc/barnabas-* -perm /o=rwx -o -name '*.dpkg-*'
            value() { sed -n "s/^$2=//p" /usr/lib/systemd/system/$1.service; }
            start() {
              install -d -o $1 /var/log/$1
              for file in $(value $1 EnvironmentFile); do . $file; done
              (cd /; exec runuser -u $(value $1 User) -- env $(value $1 Environment) OPTIONS="$OPTIONS" sh -c "exec $(value $1 ExecStart)") > $1.out 2>&1 &
            }
            start barnabas; await /var/log/barnabas/server.log started
            for service in barnabas-{connect,schema-registry,rest-proxy,console}; do
              ! command -v systemd-analyze > /dev/null || systemd-analyze verify $service.service 2>&1 | grep barnabas || true
              ! runuser -u $service -- test -r /etc/barnabas/server.properties || echo "$service can read the broker's passwords"
              start $service
            done
            for path in 8083/connectors 8081/subjects 8082/brokers 8080/; do
              curl -fsS --retry 60 --retry-delay 1 --retry-all-errors -o /dev/null localhost:$path 2> failed || { cat failed *.out; exit 1; }
            done
            ss -ltnH | awk '$4 !~ /127\.0\.0\.1|\[::1\]/'
            grep -E 'WARN|ERROR|denied' barnabas-*.out || true
            mkdir /var/lib/barnabas-connect; touch /var/lib/barnabas-connect/rows
            dpkg --purge barnabas 2>&1 | grep -o '/var/lib/barnabas-connect were kept'
            enabled; find /etc /var/log -maxdepth 1 -name 'barnabas-*'
            """
        );
        Assert.Equal("barnabas-connect.service\n/var/lib/barnabas-connect were kept\n", output);
    }

    [Fact]
    public async Task An_upgrade_keeps_edited_and_unedited_settings_and_the_data()
    {
        var output = await IsolatedShell.RunAsync(
            """
            mkdir -p old/{DEBIAN,etc/barnabas}
            sed 's/@VERSION@/0.0.1/' /mnt/deploy/debian/control > old/DEBIAN/control
            echo 'listeners=PLAINTEXT://:9092' > old/etc/barnabas/server.properties
            echo 'log.dirs=/tmp/old' | tee old/etc/barnabas/{broker,controller}.properties > /dev/null
            printf '/etc/barnabas/%s.properties\n' server broker controller > old/DEBIAN/conffiles
            { dpkg-deb --build old old.deb; dpkg -i old.deb; } > installed
            echo 'log.dirs=/srv/edited' > /etc/barnabas/controller.properties
            install -d -o nobody -m 700 /var/lib/barnabas; echo records > /var/lib/barnabas/data
            dpkg -i --force-confdef --force-confold $packages/barnabas_*_amd64.deb > installed 2>&1 || { cat installed; exit 1; }
            grep -o 'unauthenticated connections' installed
            cd /etc/barnabas
            cat {server,broker,controller}.properties /var/lib/barnabas/data
            stat -c '%n %U:%G %a' {server,broker,consumer}.properties server.properties.dpkg-dist /var/lib/barnabas
            find . -name '*.dpkg-keep'
            """
        );
        Assert.Equal(
            [
                "unauthenticated connections",
                "listeners=PLAINTEXT://:9092",
                "log.dirs=/tmp/old",
                "log.dirs=/srv/edited",
                "records",
                "server.properties root:barnabas 640",
                "broker.properties root:root 644",
                "consumer.properties root:barnabas 640",
                "server.properties.dpkg-dist root:barnabas 640",
                "/var/lib/barnabas nobody:root 700",
            ],
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
    }

    [Fact]
    public async Task The_service_starts_on_storage_that_root_formatted_and_a_purge_keeps_data_in_the_log_directory()
    {
        var output = await IsolatedShell.RunAsync(
            """
            mkdir -p /etc/default /etc/systemd/system; touch /etc/default/barnabas-service /etc/systemd/system/barnabas.service
            dpkg -i $packages/barnabas_*_amd64.deb 2>&1 | grep -o 'upgrade it with that installer'
            rm /etc/default/barnabas-service /etc/systemd/system/barnabas.service
            dpkg -i $packages/barnabas_*_amd64.deb > installed 2>&1 || { cat installed; exit 1; }
            value() { sed -n "s/^$1=[-+]*//p" /usr/lib/systemd/system/barnabas.service; }
            echo $(value StartLimitIntervalSec) $(value RestartSec)

            rmdir /var/lib/barnabas
            echo log.dirs=/var/lib/barnabas,/var/log/barnabas/data >> /etc/barnabas/server.properties
            kafka-storage.sh format --standalone -t $(kafka-storage.sh random-uuid) -c /etc/barnabas/server.properties > formatted
            (cd /; $(value ExecStartPre); exec runuser -u barnabas -- env $(value Environment) $(value ExecStart)) > said 2>&1 &
            await /var/log/barnabas/server.log 'started'
            barnabas stop
            dpkg --purge barnabas 2>&1 | grep -o '/var/log/barnabas was kept'
            test -s /var/log/barnabas/data/meta.properties
            """
        );
        Assert.Equal("upgrade it with that installer\n0 5\n/var/log/barnabas was kept\n", output);
    }

    [Fact]
    public async Task Every_start_notices_a_removed_directory_and_the_service_notifies_systemd_only_if_it_starts()
    {
        var output = await IsolatedShell.RunAsync(
            """
            dpkg -i $packages/barnabas_*_amd64.deb > installed 2>&1 || { cat installed; exit 1; }
            value() { sed -n "s/^$1=//p" /usr/lib/systemd/system/barnabas.service; }
            python3 -uc 'import socket; s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM); s.bind("\0notify"); print("bound")
            while True: print(s.recv(99).decode())' > notified &
            await notified bound
            service() { env NOTIFY_SOCKET=@notify $(value Environment) $(value ExecStart) 2>&1; }
            stop() { await $1 'clients are served'; barnabas stop > stopped; }
            echo log.dirs=/var/lib/barnabas,/opt/disk >> /etc/barnabas/server.properties
            service > first &
            await first 'clients are served'
            barnabas topics create orders --partitions 2 > created; stop first
            sed -i '$s|,/opt/disk||' /etc/barnabas/server.properties
            service | grep -om 1 'has data in /opt/disk'
            BARNABAS_IN_CONTAINER=true $(value ExecStart) 2>&1 | grep -v WARN | grep -om 1 'To abandon that directory'
            $(value ExecStart) > plain 2>&1 &
            stop plain; grep -c 'WARN.*has data in /opt/disk' plain
            cat notified
            """
        );

        Assert.Equal("has data in /opt/disk\nTo abandon that directory\n1\nbound\nREADY=1\n", output);
    }

    [Fact]
    public async Task A_new_installation_does_not_enable_the_service_on_the_data_of_a_purged_one()
    {
        var output = await IsolatedShell.RunAsync(
            """
            install() { dpkg -i $packages/barnabas_*_amd64.deb > installed 2>&1 || { cat installed; exit 1; }; }
            state() { if [ -h /etc/systemd/system/multi-user.target.wants/barnabas.service ]; then echo enabled; else echo disabled; fi; }
            install; state
            touch /var/lib/barnabas/meta.properties
            mount -t tmpfs none /var/log/barnabas; touch /var/log/barnabas/server.log
            dpkg --purge barnabas > purged 2>&1 || { cat purged; exit 1; }
            ls /var/log/barnabas
            install; grep -o 'NOT started' installed; state
            install; state
            """
        );
        Assert.Equal("enabled\nNOT started\ndisabled\ndisabled\n", output);
    }

    [Fact]
    [LongScenario]
    public async Task Replacing_the_package_with_an_installer_does_not_apply_defaults_to_its_data_and_survives_a_purge()
    {
        var output = await IsolatedShell.RunAsync(
            """
            mount -t tmpfs none /run
            run() { bash ../deploy/ansible/install_kafka.sh --no-python $packages/barnabas-*-linux-x64.tar.gz "$@" 2>&1; }
            mkdir -p /var/lib/barnabas/disk-1; touch /var/lib/barnabas/disk-1/meta.properties
            dpkg -i $packages/barnabas_*_amd64.deb 2>&1 | grep -o 'NOT started'
            rm /var/lib/barnabas/disk-1/meta.properties
            printf '%s\n' log.dirs=/var/lib/barnabas/disk-1 log.retention.hours=-1 >> /etc/barnabas/server.properties
            kafka-storage.sh format --standalone -t $(kafka-storage.sh random-uuid) -c /etc/barnabas/server.properties > formatted
            dpkg --remove barnabas > removed

            { run --adopt-data || run; } | grep -c 'data of an earlier installation'
            test ! -e /etc/systemd/system/barnabas.service
            run --adopt-data > installed || { cat installed; exit 1; }
            test ! -e /var/lib/barnabas/meta.properties
            /opt/barnabas/bin/kafka-configs.sh --bootstrap-server localhost:9092 --describe --broker 1 --all | grep -o '^  log.retention.hours=\S*'
            dpkg --purge barnabas > purged
            test -e /etc/systemd/system/multi-user.target.wants/barnabas.service
            test -s /var/log/barnabas/server.log

            set -a; . /etc/default/barnabas-service; set +a
            barnabas-service stop; mv /etc/barnabas.properties new
            check() { /usr/local/lib/barnabas-service/check.sh /opt/barnabas $PWD/new 2>&1; }
            HAS_PROPERTIES=yes check | grep -o 'in the variable properties'
            ADOPT_DATA=yes check | grep -o '^formatted'

            # A lost configuration is replaced by defaults, which must not reach the data.
            run | grep -o 'has data in /var/lib/barnabas/disk-1'
            { run --data /var/lib/barnabas/disk-1 || run; } | grep -c 'data of an earlier installation'
            barnabas-service start 2>&1 | grep -o 'not been confirmed'
            """
        );
        Assert.Equal(
            "NOT started\n2\n  log.retention.hours=-1\nstopped\nin the variable properties\nformatted\nhas data in /var/lib/barnabas/disk-1\n2\nnot been confirmed\n",
            output
        );
    }

    [Fact]
    [LongScenario]
    public async Task Lintian_reports_no_errors()
    {
        Assert.SkipUnless(Command.IsInstalled("lintian"), "lintian is not installed");
        // test.sh builds uncompressed packages.
        const string Suppressed = "uses-no-compression-for-control-tarball,uses-no-compression-for-data-tarball";
        await IsolatedShell.RunAsync($"lintian --allow-root --fail-on error --suppress-tags {Suppressed} $packages/barnabas_*_amd64.deb");
    }
}

namespace Barnabas.Interop.Tests;

/// <summary>Tests configurations that pass the installers' checks, but with which the node does not start.</summary>
public sealed class InstallerRollbackTests
{
    [Fact]
    [LongScenario]
    public async Task A_failed_restart_restores_the_running_configuration_only_if_that_is_safe()
    {
        var output = await IsolatedShell.RunAsync(
            """
            mount -t tmpfs none /run
            run() { bash ../deploy/ansible/install_kafka.sh --no-python $packages/barnabas-*-linux-x64.tar.gz "$@" > output 2>&1; }
            expect() { grep -om 1 "$1" output || { cat output; exit 1; }; }
            config=/etc/barnabas.properties
            run; cp $config working
            echo kept | kafka-console-producer.sh --bootstrap-server localhost:9092 --topic orders
            # The metrics endpoint takes the controller's port.
            { cat working; echo barnabas.metrics.listener=localhost:9093; } > broken

            cp broken $config
            echo security.protocol=SSL > client
            run --command-config client || { expect 'failed to bind'; expect 'previous one again'; }
            barnabas-service status > output
            cmp working $config; cmp broken $config.rejected
            stat -c %a $config $config.rejected /var/lib/barnabas-service.snapshot | paste -sd ' '
            kafka-console-consumer.sh --bootstrap-server localhost:9092 --topic orders --partition 0 --offset 0 --max-messages 1

            # The playbook's steps, with an additional disk.
            sed '/^log.dirs/s|$|,/opt/disk/data|' broken > staged
            barnabas-service restart $PWD/staged > output 2>&1 || expect 'is not formatted'
            kafka-storage.sh format --ignore-formatted --cluster-id=$(barnabas-service cluster-id) --config staged > output
            chmod 700 /opt/disk; barnabas-service restart $PWD/staged > output 2>&1 || expect 'cannot reach'
            chmod 755 /opt/disk
            (set -a; . /etc/default/barnabas-service; /usr/local/lib/barnabas-service/setup.sh $(readlink /opt/barnabas) $PWD/staged > output)
            cmp working $config
            barnabas-service restart $PWD/staged > output 2>&1 || expect 'reverting log.dirs'
            cmp staged $config

            # The last recorded configuration lacks the retention of a node that was started by hand.
            sed -i '$c log.retention.ms=-1' $config
            kafka-server-start.sh -daemon $config; barnabas-service wait
            barnabas-service restart $PWD/working > output 2>&1 || expect 'has data in /opt/disk'
            tail -n 1 broken >> $config
            barnabas-service restart-now > output 2>&1 || expect 'Nothing was restored'

            # The node is stopped, and its configuration omits the second disk.
            cp working $config
            barnabas-service restart > output 2>&1 || expect 'has data in /opt/disk'
            """
        );
        Assert.Equal(
            "failed to bind\nprevious one again\n640 600 700\nkept\nis not formatted\ncannot reach\nreverting log.dirs\nhas data in /opt/disk\n"
                + "Nothing was restored\nhas data in /opt/disk\n",
            output
        );
    }

    [Fact]
    [LongScenario]
    public async Task The_service_rejects_invalid_input_and_reports_readable_directories_and_offline_partitions()
    {
        var output = await IsolatedShell.RunAsync(
            """
            mount -t tmpfs none /run
            run() { bash ../deploy/ansible/install_kafka.sh --no-python $packages/barnabas-*-linux-x64.tar.gz > output 2>&1; }
            expect() { grep -om 1 "$1" output || { cat output; exit 1; }; }
            format() { kafka-storage.sh format --ignore-formatted --cluster-id=$(barnabas-service cluster-id) --config /etc/barnabas.properties > output; }
            run; chmod o+rx /var/lib/barnabas; run; expect 'all local users'
            barnabas-service uninstall --help > output 2>&1 || expect usage
            sh ../deploy/ansible/manage_kafka.sh stop kafka2 > output 2>&1 || expect 'one argument'
            barnabas-service stop > output
            sed '$a num.partitions=many' /etc/barnabas.properties > invalid
            barnabas-service restart $PWD/invalid > output 2>&1 || expect 'was rejected'
            sed -i '/^log.dirs/s|$|,/opt/disk|' /etc/barnabas.properties; format
            barnabas-service restart-now > output; stat -c %a /opt/disk
            barnabas-service topics --create --topic orders --partitions 2 > output
            barnabas-service restart-now > output; barnabas-service stop > output

            sed -i.saved '/^log.dirs/s|,/opt/disk||' /etc/barnabas.properties
            barnabas-service start 2>&1 | grep -q 'has data in /opt/disk'
            mv /etc/barnabas.properties{.saved,}
            rm -r /opt/disk; mkdir /opt/disk; touch /opt/disk/report
            run || expect 'contains other files'
            rm /opt/disk/report; format
            barnabas-service restart-now > output; expect 'Offline partitions: 1'
            barnabas-service check-offline > output; expect 'Offline partitions: 1'
            """
        );
        Assert.Equal("all local users\nusage\none argument\nwas rejected\n750\ncontains other files\nOffline partitions: 1\nOffline partitions: 1\n", output);
    }

    [Fact]
    [LongScenario]
    public async Task Files_that_a_rollback_cannot_restore_are_checked_first_and_a_hangup_does_not_leave_the_node_stopped()
    {
        var output = await IsolatedShell.RunAsync(
            """
            mount -t tmpfs none /run
            bash ../deploy/ansible/install_kafka.sh --no-python $packages/barnabas-*-linux-x64.tar.gz > output
            set -a; . /etc/default/barnabas-service; set +a
            . /usr/local/lib/barnabas-service/common.sh
            jaas=/opt/kafka/config/jaas.conf
            echo 'KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_a="b"; };' | install -m 600 /dev/stdin $jaas
            mkdir $unit.d; printf '[Service]\nEnvironment=KAFKA_OPTS=-Djava.security.auth.login.config=%s\n' $jaas > $unit.d/override.conf
            barnabas-service restart-now 2>&1 | grep -o 'cannot read'
            chmod 644 $jaas
            mkdir next; tar -C next --strip-components=1 -xzf $packages/barnabas-*-linux-x64.tar.gz
            $scripts/check.sh $PWD/next $config 2>&1 | grep -o 'inside the active release'
            echo num.partitions=many >> $config
            barnabas-service restart-now 2>&1 | grep -o 'was rejected'
            sed -i s/=many/=3/ $config

            # The suspended node keeps SIGTERM pending, so the hangup arrives during the shutdown.
            pid=$(node_pids); kill -STOP $pid
            setsid barnabas-service restart-now > output 2>&1 &
            await /proc/$pid/status '^ShdPnd:.*4000$'
            kill -HUP -- -$!; kill -CONT $pid
            await $snapshot/config num.partitions=3
            for _ in $(seq 600); do ! barnabas-service status > output || break; sleep 0.1; done
            barnabas-service state
            sed -i s/user_a/user_c/ $jaas; barnabas-service state
            """
        );
        Assert.Equal("cannot read\ninside the active release\nwas rejected\ncurrent\noutdated\n", output);
    }

    [Fact]
    [LongScenario]
    public async Task The_service_handles_deleted_logs_an_unreadable_configuration_and_a_node_that_it_did_not_start()
    {
        var output = await IsolatedShell.RunAsync(
            """
            mount -t tmpfs none /run
            run() { bash ../deploy/ansible/install_kafka.sh --no-python $packages/barnabas-*-linux-x64.tar.gz; }
            run > output
            rm -r /var/log/barnabas; (umask 077; barnabas-service restart-now > output)
            stat -c '%U %a' /var/log/barnabas; test $(stat -c %a /var/log/barnabas/server.log) = 644
            chmod 640 /var/log/barnabas; barnabas-service restart-now 2>&1 | grep -q 'cannot write'
            chmod 750 /var/log/barnabas
            sed -i.saved 's/.*/unconfirmed/' /var/lib/barnabas-service.cluster; barnabas-service restart-now 2>&1 | grep -q 'not been confirmed'
            mv /var/lib/barnabas-service.cluster{.saved,}
            chmod o= /opt/barnabas/libexec; barnabas-service restart-now 2>&1 | grep -q 'does not run on this host'
            chmod o=rx /opt/barnabas/libexec
            echo COMMAND_CONFIG=/missing >> /etc/default/barnabas-service; barnabas-service restart-now 2>&1 | grep -q '/missing does not exist'
            echo security.protocol=TLS > /opt/client; sed -i '$s|/missing|/opt/client|' /etc/default/barnabas-service
            barnabas-service status 2>&1 | grep -q security.protocol
            sed -i '$d' /etc/default/barnabas-service
            chmod 600 /etc/barnabas.properties
            barnabas-service restart-now 2>&1 | grep -o 'cannot read'
            barnabas-service status; barnabas-service stop

            (cd /etc; kafka-server-start.sh -daemon barnabas.properties); barnabas-service topics --list > output
            for command in run 'barnabas-service stop' 'barnabas-service start'; do $command 2>&1 | grep -o 'is using'; done
            """
        );
        Assert.Equal("barnabas 750\ncannot read\nruns\nstopped\nis using\nis using\nis using\n", output);
    }

    [Fact]
    public async Task A_package_upgrade_restarts_a_running_node_only_with_valid_settings()
    {
        var output = await IsolatedShell.RunAsync(
            """
            mount -t tmpfs none /run
            dpkg -i $packages/barnabas_*_amd64.deb > installed
            mkdir -p /run/systemd/system
            ln -s /bin/true /usr/local/bin/systemctl; ln -s /bin/echo /usr/local/bin/deb-systemd-invoke
            upgrade() { sh ../deploy/debian/postinst configure 0.0.1 2>&1 | grep -oE '^restart barnabas(-connect)?\.service|NOT restarted'; }
            upgrade
            echo num.partitions=many >> /etc/barnabas/server.properties
            upgrade
            """
        );
        Assert.Equal("restart barnabas-connect.service\nrestart barnabas.service\nrestart barnabas-connect.service\nNOT restarted\n", output);
    }
}

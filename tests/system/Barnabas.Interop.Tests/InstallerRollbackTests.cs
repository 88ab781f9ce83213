namespace Barnabas.Interop.Tests;

/// <summary>Tests configurations that pass the installers' checks, but with which the node does not start.</summary>
public sealed class InstallerRollbackTests
{
    [Fact]
    public async Task A_failed_restart_restores_the_running_configuration_only_if_that_is_safe()
    {
        var output = await IsolatedShell.RunAsync(
            """
            mount -t tmpfs none /run
            run() { bash ../deploy/ansible/install_kafka.sh --no-python $packages/barnabas-*-linux-x64.tar.gz > output 2>&1; }
            expect() { grep -om 1 "$1" output || { cat output; exit 1; }; }
            config=/etc/barnabas.properties
            run; cp $config working
            echo kept | kafka-console-producer.sh --bootstrap-server localhost:9092 --topic orders
            # The metrics endpoint takes the controller's port.
            { cat working; echo barnabas.metrics.listener=localhost:9093; } > broken

            cp broken $config
            run || { expect 'failed to bind'; expect 'previous one again'; }
            cmp working $config; cmp broken $config.rejected
            stat -c %a $config $config.rejected /var/lib/barnabas-service.snapshot | paste -sd ' '
            kafka-console-consumer.sh --bootstrap-server localhost:9092 --topic orders --partition 0 --offset 0 --max-messages 1

            # The playbook's steps, with an additional disk.
            sed '/^log.dirs/s|$|,/opt/disk|' broken > staged
            kafka-storage.sh format --ignore-formatted --cluster-id=$(barnabas-service cluster-id) --config staged > output
            (set -a; . /etc/default/barnabas-service; /usr/local/lib/barnabas-service/setup.sh $(readlink /opt/barnabas) $PWD/staged > output)
            cmp working $config
            barnabas-service restart $PWD/staged > output 2>&1 || expect 'reverting log.dirs'
            cmp staged $config

            # The last recorded configuration lacks the retention of a node that was started by hand.
            sed -i '$c log.retention.ms=-1' $config
            kafka-server-start.sh -daemon $config; barnabas-service wait
            tail -n 1 broken >> $config
            barnabas-service restart-now > output 2>&1 || expect 'Nothing was restored'
            """
        );
        Assert.Equal("failed to bind\nprevious one again\n640 600 700\nkept\nreverting log.dirs\nNothing was restored\n", output);
    }
}

namespace Barnabas.Interop.Tests;

public sealed class StopCommandTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stop_commands_stop_only_the_nodes_of_their_installation_and_user(bool hasProc)
    {
        var output = await IsolatedShell.RunAsync(
            $$"""
            mkdir v1; tar -xzf $packages/barnabas-*-linux-x64.tar.gz -C v1 --strip-components=1
            cp -al v1 v10; cp -al v1 v2; ln -s v1 kafka; mkdir -m 777 run
            mount -t tmpfs none /tmp; unset TMPDIR
            nobody='setpriv --reuid=65534 --regid=65534 --clear-groups'
            start() {
              local port=$1; shift
              LOG_DIR=run/logs$port TMPDIR=$PWD/run "$@" start --port $port --data run/$port --console-listener none > $port.out 2>&1 &
              await $port.out 'barnabas stop'
            }
            stopped() { wait $1; test -e run/$2/.kafka_cleanshutdown; }
            start 9100 v10/bin/barnabas; neighbor=$!
            start 9200 kafka/bin/barnabas; linked=$!
            start 9300 $nobody v1/bin/barnabas; own=$!
            start 9400 $nobody v2/bin/barnabas; service=$!
            {{(hasProc ? "" : "mount -t tmpfs none /proc")}}

            $nobody kafka/bin/barnabas stop; stopped $own 9300
            kill -0 $linked; kill -0 $service
            ln -sfn v2 kafka
            kafka/bin/kafka-server-stop.sh; stopped $linked 9200; stopped $service 9400
            v1/bin/barnabas stop 2>&1 || true
            kill -9 $neighbor; wait $neighbor || true
            v10/bin/barnabas stop 2>&1 || true
            """
        );
        Assert.Equal("No nodes are running\nNo nodes are running\n", output);
    }
}

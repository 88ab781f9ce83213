using Barnabas.Broker.Node;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Server;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Testing;
using Barnabas.Tests.Support;
using Barnabas.Transport.Memory;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Cli.Tests.Server;

public sealed class NodeDiskTests
{
    [Theory]
    [InlineData("process.roles=broker,controller\nlisteners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093\nmetadata.log.dir=/metadata")]
    [InlineData("process.roles=broker,controller\nlisteners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093\nlog.dirs=/metadata,/data")]
    [InlineData("process.roles=controller\nlisteners=CONTROLLER://localhost:9093\nmetadata.log.dir=/metadata")]
    public async Task A_node_is_abandoned_if_its_metadata_directory_hangs(string lines)
    {
        var config = BrokerConfig.Create(
            PropertiesFile.Parse(
                $"""
                node.id=1
                controller.quorum.voters=1@localhost:9093
                controller.listener.names=CONTROLLER
                barnabas.format.empty.directories=true
                barnabas.disk.reserve.max.bytes=1048576
                log.dirs=/data
                {lines}
                """
            )
        );
        var (time, timeoutClock) = (TimeProvider.System, new ManualTimeProvider(DateTimeOffset.UnixEpoch));
        var (blocked, resumed, stopped) = (NewSignal(), NewSignal(), NewSignal());
        var observed = new ObservedDisk(new MemoryDisk(time));
        using var disk = new NodeDisk(config, observed, timeoutClock);
        var environment = new NodeEnvironment(new MemoryTransport(time), disk.Disk, time, new Random(1), NullLoggerFactory.Instance);
        var running = disk.RunAsync(RunNodeAsync);
        await Task.WhenAny(blocked.Task, running);

        for (var i = 0; i < 10; i++)
            timeoutClock.Advance(TimeSpan.FromSeconds(15));

        var error = await Assert.ThrowsAsync<HostException>(() => running);
        Assert.Contains("metadata did not respond within barnabas.log.dir.io.timeout.ms=120000", error.Message, StringComparison.Ordinal);
        resumed.SetResult();
        await stopped.Task;

        static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

        async Task RunNodeAsync()
        {
            try
            {
                await using IAsyncDisposable node = config.IsBroker
                    ? await BrokerNode.StartInAsync(config, environment, CancellationToken.None)
                    : await ControllerNode.StartInAsync(config, environment, CancellationToken.None);
                // An idle controller keeps appending to the metadata log.
                observed.Before = (operation, path) =>
                {
                    if (operation != nameof(IDiskFile.Flush) || !path.Contains("__cluster_metadata-0", StringComparison.Ordinal))
                        return;
                    blocked.TrySetResult();
                    resumed.Task.Wait(CancellationToken.None);
                };
                await ((node as BrokerNode)?.Failed ?? ((ControllerNode)node).Failed);
            }
            finally
            {
                stopped.SetResult();
            }
        }
    }
}

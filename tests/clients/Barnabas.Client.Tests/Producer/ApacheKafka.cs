using Barnabas.Tests.Support.Processes;

[assembly: AssemblyFixture(typeof(Barnabas.Client.Tests.Producer.ApacheKafka))]

namespace Barnabas.Client.Tests.Producer;

/// <summary>An Apache Kafka node shared by all tests and started on first use.</summary>
public sealed class ApacheKafka : IAsyncDisposable
{
    private static readonly string[] Settings =
    [
        "group.consumer.min.heartbeat.interval.ms=50",
        "group.consumer.heartbeat.interval.ms=50",
        "group.consumer.assignment.interval.ms=0",
        "group.consumer.min.assignment.interval.ms=0",
        "group.share.min.heartbeat.interval.ms=50",
        "group.share.heartbeat.interval.ms=50",
        "group.share.assignment.interval.ms=0",
        "group.share.min.assignment.interval.ms=0",
    ];

    private readonly SemaphoreSlim _gate = new(1, 1);
    private DataFolder? _folder;
    private ServerProcess? _server;

    /// <summary>Returns the node's address. Skips the test if Apache Kafka is unavailable.</summary>
    internal async Task<string> StartAsync(CancellationToken cancellationToken)
    {
        var kafka = Distribution.ApacheKafka();
        var environment = new Dictionary<string, string> { ["KAFKA_HEAP_OPTS"] = "-Xmx384m -XX:TieredStopAtLevel=1 -XX:-UsePerfData" };
        await _gate.WaitAsync(cancellationToken);
        try
        {
            _folder ??= new DataFolder(Settings);
            _server ??= await ServerProcess.StartAsync(kafka, _folder, environment);
            return _server.Bootstrap;
        }
        finally
        {
            _gate.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
            await _server.DisposeAsync();
        _folder?.Dispose();
        _gate.Dispose();
    }
}

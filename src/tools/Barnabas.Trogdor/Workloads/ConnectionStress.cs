using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Trogdor.Specs;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Trogdor.Workloads;

/// <summary>ConnectionStressSpec: opens and closes connections at a target rate until the task is stopped.</summary>
internal sealed class ConnectionStress : Workload
{
    // Kafka's rate if none is specified.
    private const int DefaultRatePerThread = 10;

    private readonly ClientSettings _settings;
    private readonly double _ratePerThread;
    private readonly bool _fetchesMetadata;
    private long _attempts;
    private long _failures;

    public ConnectionStress(FieldReader spec)
    {
        (Nodes, Clients) = (spec.Texts("clientNode"), Math.Max(1, spec.Int("numThreads", max: TrogdorLimits.Threads)));
        _settings = new ClientSettings(spec);
        _ratePerThread = spec.Int("targetConnectionsPerSec") is > 0 and var rate ? rate / (double)Clients : DefaultRatePerThread;
        _fetchesMetadata = spec.Text("action", "CONNECT") switch
        {
            "CONNECT" => false,
            "FETCH_METADATA" => true,
            _ => throw spec.Malformed("action", "CONNECT or FETCH_METADATA"),
        };
    }

    public override Task RunAsync(WorkerContext context, CancellationToken stop)
    {
        var options = _settings.AdminOptions();
        var start = context.Time.GetTimestamp();
        Report(() =>
            new JsonObject
            {
                ["totalConnections"] = Interlocked.Read(ref _attempts),
                ["totalFailedConnections"] = Interlocked.Read(ref _failures),
                ["connectsPerSec"] = Interlocked.Read(ref _attempts) / Math.Max(0.001, context.Time.GetElapsedTime(start).TotalSeconds),
            }
        );
        return RunAllAsync(
            Enumerable.Range(0, Clients).Select(index => (Func<CancellationToken, Task>)(token => ConnectRepeatedlyAsync(context, options, index, token))),
            stop
        );
    }

    private async Task ConnectRepeatedlyAsync(WorkerContext context, AdminClientOptions options, int index, CancellationToken stop)
    {
        // Staggered starts keep the loops from connecting in bursts.
        await Task.Delay(TimeSpan.FromSeconds(index / (_ratePerThread * Clients)), context.Time, stop);
        var limiter = new RateLimiter(_ratePerThread, context.Time);
        var servers = BootstrapAddresses.Parse("bootstrapServers", options.BootstrapServers);
        var environment = context.Environment with { LoggerFactory = NullLoggerFactory.Instance };
        while (true)
        {
            await limiter.WaitAsync(stop);
            try
            {
                await ConnectAsync(options, servers[environment.Random.Next(servers.Count)], environment, stop);
            }
            catch (Exception error) when (error is KafkaException or TimeoutException)
            {
                if (Interlocked.Increment(ref _failures) == 1)
                    TrogdorLogMessages.OperationFailed(context.Logger, context.TaskId, "connect", error.Message);
            }

            Interlocked.Increment(ref _attempts);
        }
    }

    private async Task ConnectAsync(AdminClientOptions options, Node server, ClientEnvironment environment, CancellationToken stop)
    {
        if (_fetchesMetadata)
        {
            await using var admin = new AdminClient(options, environment);
            _ = await admin.DescribeClusterAsync(cancellationToken: stop);
            return;
        }

        await using var client = new AddressClient(options, environment);
        _ = await client.ConnectAsync(server.Host, server.Port, ConnectionRole.Regular, stop);
    }
}

using System.Net;
using System.Net.Sockets;
using Barnabas.Connect.Mqtt.Source;
using Barnabas.Connect.Sdk;
using Barnabas.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>The source against a server that, like a hosted service, limits the QoS, the session expiry and the size of a subscription.</summary>
public sealed class MqttServerLimitTests : IOffsetReader
{
    private readonly RecordingLogger _log = new();
    private readonly List<string> _subscriptions = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Filters_are_subscribed_singly_with_the_servers_QoS_and_a_shorter_expiry_is_logged()
    {
        Assert.Null(await StartAsync(responds: true));
        Assert.Equal(["a:1", "b:1"], _subscriptions);
        Assert.Contains(_log.Warnings, warning => warning.Contains("for only 3600 seconds", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_unanswered_subscription_times_out_and_is_reported() =>
        Assert.Contains("the subscription to a with QoS 1 was not acknowledged", await StartAsync(responds: false), StringComparison.Ordinal);

    Task<IReadOnlyList<IReadOnlyDictionary<string, object?>?>> IOffsetReader.ReadAsync(
        IReadOnlyList<IReadOnlyDictionary<string, object?>> partitions,
        CancellationToken cancellationToken
    ) => Task.FromResult<IReadOnlyList<IReadOnlyDictionary<string, object?>?>>(new IReadOnlyDictionary<string, object?>?[partitions.Count]);

    // Returns the reason why the task waits, or null if it has started.
    private async Task<string?> StartAsync(bool responds)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var serving = ServeAsync(listener, responds, stop.Token);
        var reason = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var context = new SourceTaskContext
        {
            ConnectorName = "c",
            TaskNumber = 0,
            Offsets = this,
            Time = TimeProvider.System,
            Logger = _log,
            WaitsFor = text => _ = text?.Contains("subscription", StringComparison.Ordinal) != false && reason.TrySetResult(text),
        };
        var config = new Dictionary<string, string>
        {
            ["mqtt.server.uri"] = $"tcp://{listener.LocalEndpoint}",
            ["mqtt.topics"] = "a,b",
            ["kafka.topic"] = "t",
            ["mqtt.qos"] = "2",
            ["mqtt.connect.timeout.seconds"] = responds ? "60" : "1",
        };
        var task = new MqttSourceTask();
        var starting = task.StartAsync(context, config, stop.Token);
        await await Task.WhenAny(starting, reason.Task);
        if (responds)
            await starting;
        await stop.CancelAsync();
        await Task.WhenAny(Task.WhenAll(starting, serving));
        await task.StopAsync();
        return await reason.Task;
    }

    private async Task ServeAsync(TcpListener listener, bool responds, CancellationToken stop)
    {
        while (true)
            _ = RespondAsync(await listener.AcceptTcpClientAsync(stop));

        async Task RespondAsync(TcpClient client)
        {
            using var owned = client;
            var stream = client.GetStream();
            for (var header = new byte[2]; await stream.ReadAtLeastAsync(header, 2, throwOnEndOfStream: false, stop) == 2; )
            {
                var packet = new byte[header[1]];
                await stream.ReadExactlyAsync(packet, stop);

                // CONNACK has the maximum QoS 1 and an expiry of an hour. SUBSCRIBE has an ID, no properties, and one filter of one letter.
                if (header[0] == 0x10)
                    await stream.WriteAsync(new byte[] { 0x20, 10, 0, 0, 7, 0x24, 1, 0x11, 0, 0, 0x0E, 0x10 }, stop);
                if (header[0] != 0x82 || !responds || packet is not [var high, var low, 0, 0, 1, var filter, var options])
                    continue;
                _subscriptions.Add($"{(char)filter}:{options & 3}");
                await stream.WriteAsync(new byte[] { 0x90, 4, high, low, 0, 1 }, stop);
            }
        }
    }
}

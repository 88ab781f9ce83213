using System.Net;
using System.Net.Sockets;
using System.Text;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Tests.Support;

namespace Barnabas.Cli.Tests.Verbs;

public sealed class JmxWaitTests
{
    private const string Unavailable = "503 Service Unavailable\r\n\r\n";
    private const string OneMetric = "200 OK\r\n\r\nfirst 1\n";
    private const string BothMetrics = OneMetric + "second 2\n";

    [Fact]
    public async Task Wait_retries_until_the_endpoint_returns_every_requested_metric()
    {
        var run = await RunAsync([Unavailable, OneMetric, BothMetrics], "--wait");
        Assert.Equal((0, ""), (run.Status, run.Error));
        Assert.Matches("^\"time\",\"first\",\"second\"\n[0-9]+,1,2\n$", run.Out);
    }

    [Theory]
    [InlineData(OneMetric, "Could not find all requested object names after 10000 ms. Missing second\n")]
    [InlineData(Unavailable, "Could not read metrics from http://127.0.0.1:")]
    public async Task Wait_fails_after_the_timeout(string response, string expected)
    {
        var run = await RunAsync([response], "--wait");
        Assert.Equal((1, ""), (run.Status, run.Out));
        Assert.StartsWith(expected, run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_wait_a_failed_request_is_not_retried() => Assert.Equal(1, (await RunAsync([Unavailable, BothMetrics])).Status);

    // The endpoint returns the responses in order and repeats the last one. Each request advances the clock by three seconds.
    private static async Task<VerbRun> RunAsync(string[] responses, params string[] arguments)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var output = new StringWriter();
        using var error = new StringWriter();
        var clock = new Clock();
        var context = new VerbContext
        {
            Input = Stream.Null,
            Out = output,
            OutputStream = Stream.Null,
            Error = error,
            Home = AppContext.BaseDirectory,
            LogDirectory = AppContext.BaseDirectory,
            IsTerminal = false,
            Stop = TestContext.Current.CancellationToken,
            Time = clock,
        };
        using var stop = new CancellationTokenSource();
        var serving = ServeAsync(listener, responses, clock, stop.Token);
        var url = $"http://{listener.LocalEndpoint}/metrics";
        string[] command = ["kafka-jmx", "--url", url, "--object-name", "first", "--object-name", "second", "--one-time", "true", .. arguments];
        var status = await VerbRunner.RunAsync(context, command);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
        return new VerbRun(status, output.ToString(), error.ToString());
    }

    private static async Task ServeAsync(TcpListener listener, string[] responses, Clock clock, CancellationToken stop)
    {
        for (var count = 0; ; count++)
        {
            using var client = await listener.AcceptTcpClientAsync(stop);
            using var request = new StreamReader(client.GetStream());
            while (await request.ReadLineAsync(stop) is { Length: > 0 }) { }
            clock.Seconds += 3;
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes("HTTP/1.0 " + responses[Math.Min(count, responses.Length - 1)]), stop);
        }
    }

    private sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}

using Barnabas.Testing;

namespace Barnabas.Cli.Tests.Support;

/// <summary>A broker shared by a test class. Each test uses separate topics and groups.</summary>
public sealed class BrokerFixture : IAsyncLifetime
{
    private TestBroker? _broker;

    public string Servers => _broker!.BootstrapServers;

    // Shorten the five-second heartbeat interval so that members see changes quickly.
    public async ValueTask InitializeAsync() =>
        _broker = await TestBroker.StartAsync(
            TestBrokerOptions.Default with
            {
                Properties = new[] { "consumer", "share", "streams" }
                    .SelectMany(kind => new[] { $"group.{kind}.min.heartbeat.interval.ms", $"group.{kind}.heartbeat.interval.ms" })
                    .ToDictionary(name => name, _ => "100"),
            }
        );

    public async ValueTask DisposeAsync()
    {
        if (_broker is not null)
            await _broker.DisposeAsync();
    }

    internal Task<VerbRun> RunAsync(string tool, params string[] arguments) => VerbRun.RunAsync([tool, "--bootstrap-server", Servers, .. arguments]);

    internal Task<VerbRun> RunWithBytesAsync(byte[] input, string tool, params string[] arguments) =>
        VerbRun.RunWithAsync(input, [tool, "--bootstrap-server", Servers, .. arguments]);

    internal Task<VerbRun> RunWithAsync(string input, string tool, params string[] arguments) =>
        VerbRun.RunWithAsync(input, [tool, "--bootstrap-server", Servers, .. arguments]);
}

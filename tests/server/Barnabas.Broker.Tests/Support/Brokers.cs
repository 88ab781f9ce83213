using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Support;

/// <summary>Brokers for tests: in memory, with their warnings recorded.</summary>
internal static class Brokers
{
    public static Task<TestBroker> StartAsync(params (string Key, string Value)[] properties) =>
        TestBroker.StartAsync(TestBrokerOptions.Default with { InMemory = true, Properties = properties.ToDictionary(p => p.Key, p => p.Value) });

    public static Task<TestBroker> StartAsync(RecordingLogger loggers, IReadOnlyDictionary<string, string> properties) =>
        TestBroker.StartAsync(TestBrokerOptions.Default with { InMemory = true, Loggers = loggers, Properties = properties });

    public static Task<TestBroker> StartAsync(RecordingLogger loggers, bool sockets = false) =>
        TestBroker.StartAsync(TestBrokerOptions.Default with { InMemory = !sockets, Loggers = loggers });
}

using Barnabas.Testing;

namespace Barnabas.Confluent.Tests.Support;

/// <summary>Starts brokers that disable topic auto-creation and allow short session timeouts.</summary>
internal static class Brokers
{
    public static Task<TestBroker> StartAsync() =>
        TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Properties = new Dictionary<string, string> { ["auto.create.topics.enable"] = "false", ["group.min.session.timeout.ms"] = "100" },
            }
        );
}

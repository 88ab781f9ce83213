using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;

namespace Barnabas.Fms.Machinery;

/// <summary>The addresses and credentials of a cluster.</summary>
/// <param name="properties">Kafka's client properties, including <c>bootstrap.servers</c>.</param>
public sealed class FmsConnection(IReadOnlyDictionary<string, string> properties)
{
    internal AdminClientOptions Admin => AdminClientOptions.Parse(properties);

    internal ConsumerOptions Consumer => ConsumerOptions.Parse(properties);

    internal ProducerOptions Producer => ProducerOptions.Parse(properties);

    /// <summary>The connection to a cluster without TLS and SASL.</summary>
    public static FmsConnection To(IEnumerable<string> servers) => new(new Dictionary<string, string> { ["bootstrap.servers"] = string.Join(',', servers) });
}

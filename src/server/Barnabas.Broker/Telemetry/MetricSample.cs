namespace Barnabas.Broker.Telemetry;

/// <summary>The type of a metric.</summary>
public enum MetricKind
{
    /// <summary>A monotonically increasing value.</summary>
    Counter,

    /// <summary>A value that can increase and decrease.</summary>
    Gauge,
}

/// <summary>The current value of one metric.</summary>
/// <param name="Name">The Prometheus name, matching the name that JMX exporters give to Kafka's MBean.</param>
/// <param name="Kind">The metric type.</param>
/// <param name="Help">The description.</param>
/// <param name="Value">Its value.</param>
/// <param name="Labels">The labels that identify the series.</param>
public readonly record struct MetricSample(string Name, MetricKind Kind, string Help, double Value, params (string Name, string Value)[] Labels)
{
    internal static MetricSample Counter(string name, string help, double value, params (string, string)[] labels) =>
        new(name, MetricKind.Counter, help, value, labels);

    internal static MetricSample Gauge(string name, string help, double value, params (string, string)[] labels) =>
        new(name, MetricKind.Gauge, help, value, labels);

    internal static double Flag(bool value) => value ? 1 : 0;
}

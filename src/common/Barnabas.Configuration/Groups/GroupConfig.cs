using System.Globalization;
using Barnabas.Configuration.Brokers;

namespace Barnabas.Configuration.Groups;

/// <summary>Validates group configurations and maps group keys to their broker-level defaults.</summary>
public static class GroupConfig
{
    private const string SessionTimeout = "session.timeout.ms";
    private const string HeartbeatInterval = "heartbeat.interval.ms";

    private static readonly string[] Protocols = ["consumer", "share", "streams"];

    // In Kafka's validation order, because only the first violation is reported.
    private static readonly string[] Bounded =
    [
        "consumer.heartbeat.interval.ms",
        "consumer.session.timeout.ms",
        "consumer.assignment.interval.ms",
        "share.heartbeat.interval.ms",
        "share.session.timeout.ms",
        "share.record.lock.duration.ms",
        "share.delivery.count.limit",
        "share.partition.max.record.locks",
        "share.assignment.interval.ms",
        "streams.heartbeat.interval.ms",
        "streams.session.timeout.ms",
        "streams.num.standby.replicas",
        "streams.assignment.interval.ms",
    ];

    /// <summary>Returns the broker key that supplies a group key's default, or null.</summary>
    public static string? BrokerSynonym(string name)
    {
        var synonym = $"group.{name}";
        return ConfigDefinitions.Broker.Contains(synonym) ? synonym : null;
    }

    /// <summary>Validates a group's values individually, against the broker's bounds, and against each other.</summary>
    /// <param name="broker">Supplies the bounds and defaults.</param>
    /// <param name="configs">All of the group's overrides. The keys must be known.</param>
    /// <exception cref="ConfigException">A value is not valid.</exception>
    public static void Validate(BrokerConfig broker, IReadOnlyDictionary<string, string> configs)
    {
        foreach (var (name, value) in configs)
            ConfigDefinitions.Group.Validate(name, value);
        foreach (var name in Bounded)
            EnsureWithinBounds(broker, name, Effective(broker, configs, name));
        foreach (var protocol in Protocols)
        {
            var (session, heartbeat) = ($"{protocol}.{SessionTimeout}", $"{protocol}.{HeartbeatInterval}");
            if (Effective(broker, configs, session) <= Effective(broker, configs, heartbeat))
                throw new ConfigException($"{session} must be greater than {heartbeat}");
        }
    }

    /// <summary>Clamps a group's config value to the broker's minimum and maximum, which may have changed since the value was set.</summary>
    internal static int Clamp(BrokerConfig broker, string name, int value)
    {
        if (Bound(name, "min") is { } lowest)
            value = Math.Max(value, broker.GetInt(lowest));
        return Bound(name, "max") is { } highest ? Math.Min(value, broker.GetInt(highest)) : value;
    }

    private static void EnsureWithinBounds(BrokerConfig broker, string name, int value)
    {
        if (Bound(name, "min") is { } lowest && value < broker.GetInt(lowest))
            throw new ConfigException($"{name} must be greater than or equal to {lowest}");
        if (Bound(name, "max") is { } highest && value > broker.GetInt(highest))
            throw new ConfigException($"{name} must be less than or equal to {highest}");
    }

    private static string? Bound(string name, string kind)
    {
        var dot = name.IndexOf('.', StringComparison.Ordinal);
        var quantity = name[(dot + 1)..];
        // The bound of num.standby.replicas is max.standby.replicas.
        if (quantity.StartsWith("num.", StringComparison.Ordinal))
            quantity = quantity["num.".Length..];
        var bound = $"group.{name[..dot]}.{kind}.{quantity}";
        return ConfigDefinitions.Broker.Contains(bound) ? bound : null;
    }

    private static int Effective(BrokerConfig broker, IReadOnlyDictionary<string, string> configs, string name) =>
        configs.TryGetValue(name, out var own)
            ? int.Parse(own.Trim(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture)
            : broker.GetInt($"group.{name}");
}

using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;

namespace Barnabas.Broker.Configuration;

/// <summary>Limits a dynamic thread count change to between half and double the current value, to guard against typos (KIP-226).</summary>
internal static class DynamicThreadPools
{
    private static readonly string[] Keys =
    [
        "num.io.threads",
        "num.replica.fetchers",
        "num.recovery.threads.per.data.dir",
        "background.threads",
        "num.network.threads",
    ];

    /// <exception cref="ConfigException">A thread count is outside the allowed range.</exception>
    public static void Check(BrokerConfig current, BrokerConfig proposed)
    {
        foreach (var key in Keys)
        {
            var (now, next) = (current.GetInt(key), proposed.GetInt(key));
            var violation =
                next < now / 2 ? $"value should be at least half the current value {now}"
                : next > now * 2 ? $"value should not be greater than double the current value {now}"
                : null;
            if (violation is not null)
                throw InvalidChange($"Dynamic thread count update validation failed for {key}={next}, {violation}");
        }
        CheckCleaner(current.GetInt("log.cleaner.threads"), proposed.GetInt("log.cleaner.threads"));
    }

    private static void CheckCleaner(int now, int next)
    {
        if (next < now / 2)
            throw InvalidChange($"Log cleaner threads cannot be reduced to less than half the current value {now}");
        if (next > now * 2)
            throw InvalidChange($"Log cleaner threads cannot be increased to more than double the current value {now}");
    }

    /// <summary>
    /// Creates the error for a rejected thread count change. As in Kafka, the message shows the inner exception in place of the invalid value.
    /// </summary>
    private static ConfigException InvalidChange(string reason) =>
        new("Invalid dynamic configuration", $"org.apache.kafka.common.config.ConfigException: {reason}", null);
}

namespace Barnabas.Coordination.Groups;

/// <summary>Reproduces the hash table order in which Apache Kafka lists groups and members, which is visible in tool and test output.</summary>
internal static class KafkaOrder
{
    private const long FibonacciHashFactor = -7046029254386353131;

    /// <summary>
    /// Returns the sort key for a name. Kafka's hash table selects a slot by the upper bits of this value, so the order holds for any table size.
    /// </summary>
    public static ulong Of(string name)
    {
        var hash = 0;
        foreach (var unit in name)
            hash = unchecked((31 * hash) + unit);
        return unchecked((ulong)(hash * FibonacciHashFactor));
    }
}

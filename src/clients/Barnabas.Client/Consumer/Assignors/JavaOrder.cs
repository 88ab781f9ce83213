namespace Barnabas.Client.Consumer.Assignors;

/// <summary>
/// Reproduces the iteration order of Java's HashMap. Kafka's sticky assignors break ties in this order, and the assignment must be the same regardless of which
/// member is the group leader.
/// </summary>
internal static class JavaOrder
{
    public static List<string> Of(IEnumerable<string> keys)
    {
        var all = keys.ToList();
        var capacity = 16;
        while (all.Count > capacity * 3 / 4)
            capacity *= 2;
        return [.. all.OrderBy(key => Bucket(key, capacity))];
    }

    private static int Bucket(string key, int capacity)
    {
        var hash = 0;
        foreach (var letter in key)
            hash = unchecked(31 * hash + letter);
        return (hash ^ (hash >>> 16)) & (capacity - 1);
    }
}

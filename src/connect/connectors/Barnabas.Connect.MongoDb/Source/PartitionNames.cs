namespace Barnabas.Connect.MongoDb.Source;

/// <summary>Compares default partition names, which have the form <c>mongodb://HOSTS/database.collection</c>.</summary>
internal static class PartitionNames
{
    private const string DefaultPort = ":27017";

    /// <summary>Whether two names differ at most in their scheme and hosts.</summary>
    public static bool HaveSameScope(string first, string second) => Split(first) is { } one && Split(second)?.Scope == one.Scope;

    public static bool ShareHost(string first, string second) =>
        Split(first) is { } one && Split(second) is { } other && one.Hosts.Intersect(other.Hosts, StringComparer.OrdinalIgnoreCase).Any();

    private static (string[] Hosts, string Scope)? Split(string name) =>
        name.Split('/', 4) is ["mongodb:" or "mongodb+srv:", "", var hosts, var scope]
            ? ([.. hosts.Split(',').Select(host => host.EndsWith(DefaultPort, StringComparison.Ordinal) ? host[..^DefaultPort.Length] : host)], scope)
            : null;
}

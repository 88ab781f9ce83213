using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;

namespace Barnabas.Connect.Jdbc;

/// <summary>The database connection keys that the source and sink share.</summary>
internal static class ConnectionKeys
{
    private const string Prefix = "connection.";

    private static readonly ConfigDef Own = Define();

    public static ConfigDef Define() => new ConfigDef().DefineTable(typeof(ConnectionKeys).Assembly, "connection.txt");

    /// <summary>Whether the dialect reads an undefined key.</summary>
    public static bool IsForDriver(string key) => key is "catalog.pattern" || key.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Returns the remaining <c>connection.</c> keys, which are driver parameters such as <c>connection.sslmode</c>.</summary>
    public static IEnumerable<(string Name, string Value)> ForDriver(ConfigValues values) =>
        from given in values.Originals
        where given.Key.StartsWith(Prefix, StringComparison.Ordinal) && Own.Find(given.Key) is null
        select (given.Key[Prefix.Length..], given.Value.Trim());
}

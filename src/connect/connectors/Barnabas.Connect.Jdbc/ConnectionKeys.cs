using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;

namespace Barnabas.Connect.Jdbc;

/// <summary>The database connection keys that the source and sink share.</summary>
internal static class ConnectionKeys
{
    private const string Prefix = "connection.";
    private const string Group = "Connection";

    private static readonly ConfigDef Own = Define();

    public static ConfigDef Define() =>
        new ConfigDef()
            .Define(
                new("connection.url", ConfigType.String)
                {
                    Validator = ConfigValidators.NonEmptyText,
                    Importance = ConfigImportance.High,
                    Group = Group,
                    Order = 1,
                    Width = "LONG",
                    DisplayName = "JDBC URL",
                    Documentation =
                        "The database: jdbc:postgresql://host:port/name, jdbc:mysql://host:port/name, jdbc:mariadb://host:port/name, "
                        + "an Npgsql connection string, or jdbc:sqlite:FILE.",
                }
            )
            .Define(
                new("connection.user", ConfigType.String)
                {
                    Default = null,
                    Importance = ConfigImportance.High,
                    Group = Group,
                    Order = 2,
                    DisplayName = "JDBC User",
                    Documentation = "The user.",
                }
            )
            .Define(
                new("connection.password", ConfigType.Password)
                {
                    Default = null,
                    Importance = ConfigImportance.High,
                    Group = Group,
                    Order = 3,
                    DisplayName = "JDBC Password",
                    Documentation = "The user's password.",
                }
            )
            .Define(
                new("connection.attempts", ConfigType.Int)
                {
                    Default = "3",
                    Validator = ConfigValidators.AtLeast("1"),
                    Importance = ConfigImportance.Low,
                    Group = Group,
                    Order = 4,
                    DisplayName = "JDBC connection attempts",
                    Documentation = "The maximum number of connection attempts. If unset, a source that starts during an outage waits for its end.",
                }
            )
            .Define(
                new("connection.backoff.ms", ConfigType.Long)
                {
                    Default = "10000",
                    Importance = ConfigImportance.Low,
                    Group = Group,
                    Order = 5,
                    DisplayName = "JDBC connection backoff in milliseconds",
                    Documentation = "The backoff between connection attempts, in milliseconds.",
                }
            )
            .Define(
                new("dialect.name", ConfigType.String)
                {
                    Default = "",
                    Importance = ConfigImportance.Low,
                    Group = Group,
                    Order = 6,
                    DisplayName = "Database Dialect",
                    Documentation = "The database dialect. If empty, it is detected from the URL.",
                }
            )
            .Define(
                new("quote.sql.identifiers", ConfigType.String)
                {
                    Default = "ALWAYS",
                    Validator = ConfigValidators.OneOfIgnoringCase("ALWAYS", "NEVER"),
                    Importance = ConfigImportance.Medium,
                    Group = Group,
                    Order = 7,
                    DisplayName = "Quote Identifiers",
                    Documentation = "Whether names of tables and columns are quoted.",
                }
            )
            .Define(
                new("db.timezone", ConfigType.String)
                {
                    Default = "UTC",
                    Importance = ConfigImportance.Medium,
                    Group = Group,
                    Order = 8,
                    DisplayName = "DB time zone",
                    Documentation = "The time zone of timestamps that have no zone.",
                }
            );

    /// <summary>Whether the dialect reads an undefined key.</summary>
    public static bool IsForDriver(string key) => key is "catalog.pattern" || key.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Returns the remaining <c>connection.</c> keys, which are driver parameters such as <c>connection.sslmode</c>.</summary>
    public static IEnumerable<(string Name, string Value)> ForDriver(ConfigValues values) =>
        from given in values.Originals
        where given.Key.StartsWith(Prefix, StringComparison.Ordinal) && Own.Find(given.Key) is null
        select (given.Key[Prefix.Length..], given.Value.Trim());
}

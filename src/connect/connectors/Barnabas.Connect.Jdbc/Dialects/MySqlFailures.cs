using MySqlConnector;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>Classifies server errors. An error that is not known to be permanent is an outage, so it never sends a record to the dead-letter topic.</summary>
internal static class MySqlFailures
{
    /// <summary>Whether the server rejects a row or its table definition, and will do so again.</summary>
    public static bool RejectsRow(MySqlException error) =>
        !IsResourceLimit(error)
        && !IsAccessDenied(error)
        && !IsTableDamaged(error)
        && !IsTableIncomplete(error)
        && (
            error.SqlState is ['2', '1' or '2' or '3', ..] or ['4', '2' or '4' or '5', ..]
            || error.Number
                is 1265
                    or 1364
                    or 1423 // Truncated data, or no value for a column without a default.
                    or 1267
                    or 1270
                    or 1271
                    or 1300
                    or 1366
                    or 1977
                    or 3854
                    or 3988 // Text that the column's character set cannot hold.
                    or 1369
                    or 1644
                    or 3819 // A view's CHECK OPTION, a trigger's SIGNAL, or a CHECK constraint.
                    or 1411
                    or 1525
                    or 3643
                    or 6137
                    or 6138 // An invalid time, spatial reference or vector.
                    or 1117 // Too many columns.
        );

    /// <summary>Whether a row violates a foreign key, which another writer can resolve.</summary>
    public static bool ViolatesForeignKey(MySqlException error) => error.Number is 1216 or 1217 or 1451 or 1452;

    /// <summary>Whether the server rejects a query, and will do so again.</summary>
    public static bool RejectsQuery(MySqlException error) =>
        !IsResourceLimit(error) && (error.SqlState is ['4', '2', ..] or ['2', '1', ..] or "3D000" || error.Number is 1052 or 1267 or 1356); // An ambiguous column, incompatible collations, or an invalid view.

    // These and the access errors have the SQLSTATE of a syntax error.
    private static bool IsResourceLimit(MySqlException error) => error.Number is 1203 or 1226 or 1461;

    // AUTO_INCREMENT is exhausted, or a trigger calls a missing function.
    private static bool IsTableIncomplete(MySqlException error) => error.Number is 167 or 1305 or 1630;

    private static bool IsTableDamaged(MySqlException error) => error.Number is 1932;

    private static bool IsAccessDenied(MySqlException error) => error.Number is 1044 or 1049 or 1142 or 1143 or 1227 or 1370;
}

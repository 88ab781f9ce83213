using System.Data.Common;
using Microsoft.Data.Sqlite;
using MySqlConnector;

namespace Barnabas.Connect.Jdbc;

/// <summary>Classifies the errors that the source and the sink treat alike.</summary>
internal static class DatabaseErrors
{
    private static readonly string[] SqliteMissing = ["no such table", "no such column", "has no column named", "ON CONFLICT clause does not match"];

    /// <summary>Whether a database, a table, a column or a permission is missing. An operator can restore these, so a connector waits.</summary>
    public static bool LacksObjectOrPermission(DbException error) =>
        error switch
        {
            SqliteException => Array.Exists(SqliteMissing, text => error.Message.Contains(text, StringComparison.Ordinal)),
            MySqlException mySql => mySql.Number is 1044 or 1049 or 1054 or 1142 or 1143 or 1146 or 1227 or 1356 or 1370,
            _ => error.SqlState is "3D000" or "3F000" or "42501" or "42P01" or "42703" or "42S02" or "42S22",
        };

    /// <summary>Whether the login was rejected. That fails a task, because only a restart reads a rotated password.</summary>
    public static bool IsLoginRejected(Exception error) => error is DbException { SqlState: ['2', '8', ..] };
}

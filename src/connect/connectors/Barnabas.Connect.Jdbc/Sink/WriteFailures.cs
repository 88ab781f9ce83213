using System.Data.Common;
using System.Net.Sockets;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Jdbc.Dialects;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;
using SQLitePCL;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>Classifies write failures.</summary>
internal static class WriteFailures
{
    private const string IdleInTransactionSessionTimeout = "25P03";

    /// <summary>
    /// Whether the database, not a row, is at fault: it is unreachable, full or busy, rolled back a conflicting transaction, or lacks a table, a column or a
    /// permission.
    /// </summary>
    public static bool IsRetriable(Exception error) =>
        error is MissingTargetException
        || (error is DbException failure && DatabaseErrors.LacksObjectOrPermission(failure))
        || error switch
        {
            PostgresException postgres => postgres.SqlState[..2] is "08" or "40" or "53" or "55" or "57" or "58" or "XX"
                || postgres.SqlState
                    is PostgresErrorCodes.InvalidColumnReference
                        or PostgresErrorCodes.ReadOnlySqlTransaction
                        or IdleInTransactionSessionTimeout,
            SqliteException sqlite => sqlite.SqliteErrorCode
                is raw.SQLITE_BUSY
                    or raw.SQLITE_LOCKED
                    or raw.SQLITE_NOMEM
                    or raw.SQLITE_INTERRUPT
                    or raw.SQLITE_IOERR
                    or raw.SQLITE_FULL
                    or raw.SQLITE_CANTOPEN
                    or raw.SQLITE_READONLY
                    or raw.SQLITE_CORRUPT
                    or raw.SQLITE_NOTADB
                    or raw.SQLITE_PROTOCOL,
            MySqlException mySql => !MySqlFailures.RejectsRow(mySql),
            MySqlProtocolException => true,
            // Other drivers: the standard SQLSTATE classes of invalid data, constraint violations and invalid statements.
            DbException { SqlState: ['2', '2' or '3', ..] or ['4', '2', ..] } => false,
            DbException or IOException or SocketException or TimeoutException => true,
            // A failure to open a connection.
            ConnectException { InnerException: DbException cause } => IsRetriable(cause),
            ConnectException { InnerException: TimeoutException or SocketException or IOException } => true,
            _ => false,
        };

    /// <summary>Whether the rows themselves are invalid, so that a retry would also fail.</summary>
    public static bool IsRowRejection(Exception error) =>
        error
            is DbException
                or ConnectException
                or DataException
                or ArgumentException
                or FormatException
                or OverflowException
                or InvalidCastException
                or InvalidOperationException
        && !IsRetriable(error);

    /// <summary>Whether a row violates a foreign key, which a later row or another session can resolve.</summary>
    public static bool ViolatesForeignKey(Exception error) =>
        error switch
        {
            SqliteException sqlite => sqlite.SqliteExtendedErrorCode == raw.SQLITE_CONSTRAINT_FOREIGNKEY,
            MySqlException mySql => MySqlFailures.ViolatesForeignKey(mySql),
            DbException other => other.SqlState == PostgresErrorCodes.ForeignKeyViolation,
            ConnectException { InnerException: DbException cause } => ViolatesForeignKey(cause),
            _ => false,
        };

    /// <summary>Returns the database's error message without Npgsql's additions.</summary>
    public static string Describe(Exception error) =>
        error switch
        {
            PostgresException { SqlState: PostgresErrorCodes.InvalidColumnReference } postgres =>
                $"{postgres.SqlState}: {postgres.MessageText}; insert.mode=upsert needs a primary key or a unique index over exactly the columns of pk.fields",
            PostgresException postgres => $"{postgres.SqlState}: {postgres.MessageText}",
            _ => error.Message,
        };
}

/// <summary>The table or a column is missing, and the sink may not create it. No record is at fault.</summary>
internal sealed class MissingTargetException(string message) : ConnectException(message);

using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Jdbc;

internal static partial class JdbcLogMessages
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "Attempt {Attempt} of {Attempts} to reach the database failed: {Reason}. Retrying in {Delay}.")]
    public static partial void ConnectionFailed(ILogger logger, int attempt, int attempts, string reason, TimeSpan delay);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The connection to {Database} did not close within {Timeout}. Closing continues in the background.")]
    public static partial void CloseTimedOut(ILogger logger, string database, TimeSpan timeout);

    [LoggerMessage(Level = LogLevel.Information, Message = "The tables to read have changed: {Tables}. Reconfiguring the tasks.")]
    public static partial void TablesChanged(ILogger logger, string tables);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Not reading {Tables}, because a table with the same name in another schema uses the topic.")]
    public static partial void TablesIgnored(ILogger logger, string tables);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Remark}")]
    public static partial void WithoutEffect(ILogger logger, string remark);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Reading failed after {Rows} rows of {Table}: {Reason}. Resuming after those rows.")]
    public static partial void ReadingBroke(ILogger logger, int rows, string table, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Rows of {Table} appeared behind the offset. Reading again from {Position}, which repeats rows.")]
    public static partial void RowsAppeared(ILogger logger, string table, object position);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Abandoned the rest of the query result for {Table}: {Reason}")]
    public static partial void ReadingEnded(ILogger logger, string table, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The columns {Columns} of {Table} are skipped: the connection's user has no permission to read them.")]
    public static partial void ColumnsNotReadable(ILogger logger, string columns, string table);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Refused} of {Records} records were rejected and are handled according to errors.*; the others are written. "
            + "The first is the {Place}: {Reason}"
    )]
    public static partial void RecordsRefused(ILogger logger, int refused, int records, string place, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Failed to determine whether the connector {Source} reads {Table} from this sink's database, which would be a loop. "
            + "Writing continues, and the check is repeated every {Interval}."
    )]
    public static partial void LoopCheckFailed(ILogger logger, string source, string table, TimeSpan interval);

    [LoggerMessage(Level = LogLevel.Information, Message = "Created the table {Table}: {Statement}")]
    public static partial void TableCreated(ILogger logger, string table, string statement);

    [LoggerMessage(Level = LogLevel.Information, Message = "Extended the table {Table}: {Statement}")]
    public static partial void TableExtended(ILogger logger, string table, string statement);

    [LoggerMessage(Level = LogLevel.Information, Message = "Changed a column of {Table}: {Statement}")]
    public static partial void ColumnChanged(ILogger logger, string table, string statement);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The field {Field} goes to the overflow column of {Table}, because no column could be added for it: {Reason}."
    )]
    public static partial void FieldOverflows(ILogger logger, string field, string table, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Problem}. Writing continues, but an upsert can change another row or add a duplicate.")]
    public static partial void KeyDiffers(ILogger logger, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Failure}")]
    public static partial void ColumnNotChanged(ILogger logger, string failure);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The column {Column} of {Table} has dates that its Connect type cannot represent, such as {Value}. They are read as null or as the "
            + "first or last date. Set special.dates.as.text=true to read them as strings."
    )]
    public static partial void SpecialDateReplaced(ILogger logger, string column, string table, object value);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The source can read wrong values. {Reason}")]
    public static partial void MayComputeWrongValues(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Problem}")]
    public static partial void SourceProblem(ILogger logger, string problem);
}

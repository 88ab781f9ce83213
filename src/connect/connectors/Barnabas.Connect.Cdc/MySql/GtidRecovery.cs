using Barnabas.Connect.Cdc.MySql.Binlog;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Cdc.MySql;

/// <summary>Finds the GTID set of a stream that has started without one, for example because MySQL's <c>gtid_mode</c> was off. Not thread-safe.</summary>
internal sealed class GtidRecovery(MySqlDatabase database)
{
    private GtidSet? _streamed;
    private (BinlogPosition End, string? Gtids)? _server;
    private string? _searchedFile;

    /// <summary>Returns MariaDB's GTIDs before a position between two transactions, or null if the position is invalid.</summary>
    public Task<string?> ReadMariaDbAsync(BinlogPosition position, CancellationToken cancellationToken) =>
        database.Sql.ValueAsync($"SELECT BINLOG_GTID_POS({MySqlText.Literal(position.File)}, {position.Offset})", cancellationToken);

    /// <summary>Returns the GTIDs up to a complete transaction, or null if they are not known yet.</summary>
    public async Task<GtidSet?> FindAsync(string gtid, BinlogPosition position, CancellationToken cancellationToken)
    {
        if (database.IsMariaDb)
        {
            (var isNewFile, _searchedFile) = (_searchedFile != position.File, position.File);
            return isNewFile && await ReadMariaDbAsync(position, cancellationToken) is { } found ? new($"{found},{gtid}") : null;
        }
        (_streamed ??= new("")).Add(gtid);

        // A change of the mode starts a new file. Only the mode ON ensures that all later transactions have GTIDs.
        if (_server is not { } server || (server.Gtids is null && server.End.File != position.File && server.End.IsBefore(position)))
        {
            database.Variables["gtid_mode"] = (await database.Sql.ValueAsync("SELECT @@global.gtid_mode", cancellationToken))!;
            _server = server = await database.ReadEndAsync(cancellationToken);
        }

        // A set with tagged GTIDs cannot be stored.
        if (server.Gtids is null || position.IsBefore(server.End) || GtidSet.HasTags(server.Gtids))
            return null;

        // The server's set can lack the transactions that were being committed.
        var gtids = new GtidSet($"{server.Gtids},{_streamed}");
        (_streamed, _server) = (null, null);
        return gtids;
    }
}

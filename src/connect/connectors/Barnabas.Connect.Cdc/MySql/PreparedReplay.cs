using System.Runtime.CompilerServices;
using Barnabas.Connect.Cdc.MySql.Binlog;

namespace Barnabas.Connect.Cdc.MySql;

/// <summary>Reads the events of a committed XA transaction from memory, or else from a second binlog dump.</summary>
internal sealed class PreparedReplay(BinlogDecoder decoder, Func<BinlogPosition, GtidSet?, CancellationToken, Task<CommittedEvents>> startDump)
{
    /// <summary>Returns the transaction's events and then the end of its commit. All have the position of the commit, which is the stream's.</summary>
    public async IAsyncEnumerable<BinlogEvent> ReadAsync(
        PreparedTransaction transaction,
        BinlogEvent end,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await foreach (var read in transaction.Events?.ToAsyncEnumerable() ?? ReadAgainAsync(transaction, cancellationToken))
            yield return read with
            {
                Start = end.Start,
                End = end.End,
            };
        yield return end;
    }

    private async IAsyncEnumerable<BinlogEvent> ReadAgainAsync(PreparedTransaction transaction, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var gtids = decoder.Gtids is null || transaction.Gtids is null ? null : new GtidSet(transaction.Gtids);
        await using var dump = await startDump(transaction.Position, gtids, cancellationToken);
        if (!await FindStartAsync(dump, transaction.Xid, cancellationToken))
        {
            decoder.OnMissingTransaction(transaction);
            yield break;
        }
        while ((await dump.ReadAsync(cancellationToken) ?? throw new IOException("The server ended the binlog dump")) is { Type: not EventType.XaPrepare } read)
            if (BinlogDecoder.IsPartOfTransaction(read))
                yield return read;
    }

    private static async Task<bool> FindStartAsync(CommittedEvents dump, string xid, CancellationToken cancellationToken)
    {
        try
        {
            while (await dump.ReadAsync(cancellationToken) is { } read)
                if (PreparedTransactions.FindStart(read) == xid)
                    return true;
            return false;
        }
        catch (BinlogServerException error) when (error.Number == BinlogDump.FatalReadError)
        {
            return false;
        }
    }
}

namespace Barnabas.Connect.Cdc.MySql.Binlog;

/// <summary>
/// Returns the events of a dump without the rows that their transaction undoes. From its first read table, a transaction is held in memory until its end. If it
/// is too large, a second dump reads ahead to that end. Not thread-safe.
/// </summary>
/// <param name="dump">The dump, which this instance owns.</param>
/// <param name="startLookahead">Starts a dump at a position of the same server.</param>
/// <param name="isRead">Whether the connector reads a table.</param>
internal sealed class CommittedEvents(BinlogDump dump, Func<BinlogPosition, CancellationToken, Task<BinlogDump>> startLookahead, Func<TableName, bool> isRead)
    : IAsyncDisposable
{
    private const int MaxHeldBytes = 8 * 1024 * 1024;
    private const int BlockBytes = 64 * 1024;
    private const int EventOverheadBytes = 128;

    private readonly Queue<BinlogEvent> _held = [];
    private readonly TransactionOutcome _outcome = new();
    private readonly byte[] _firstBlock = new byte[BlockBytes];
    private BinlogDump? _lookahead;
    private bool _isLookaheadInside;
    private BinlogEvent _first;
    private BinlogEvent _returned;
    private BinlogPosition _lookaheadStart;
    private long _returnedRows;

    /// <summary>Returns the next event, which is valid until the next call, or null if the server has ended the dump.</summary>
    public async ValueTask<BinlogEvent?> ReadAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            // The caller would take a long silence for a broken connection.
            if (_lookahead is not null && !await ReadAheadAsync(cancellationToken))
                return _returned with { Type = EventType.Heartbeat, Body = default };
            if (!_held.TryDequeue(out var read))
            {
                if (await dump.ReadAsync(cancellationToken) is not { } next)
                    return null;
                read = next;
                if (Follow(read))
                {
                    await HoldAsync(read, cancellationToken);
                    continue;
                }
            }
            else if (TransactionOutcome.IsGtid(read.Type))
            {
                Follow(read);
            }
            if (!TransactionOutcome.HasRows(read.Type) || !_outcome.IsUndone(_returnedRows++))
                return _returned = read;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await (_lookahead?.DisposeAsync() ?? default);
        await dump.DisposeAsync();
    }

    /// <summary>Tracks the transaction of an event. Returns whether its outcome is needed now.</summary>
    private bool Follow(in BinlogEvent read)
    {
        // A dump can start after a GTID, and old servers log none.
        if (TransactionOutcome.IsGtid(read.Type) || (read.IsQuery && _outcome.HasEnded && read.ReadQuery().Text.SequenceEqual("BEGIN"u8)))
        {
            _outcome.Reset();
            (_first, _returnedRows) = (read with { Body = default }, 0);

            // A dump cannot start beyond 32 bits.
            _lookaheadStart = read.Start.Offset <= uint.MaxValue ? read.Start : _lookaheadStart;
            return false;
        }
        if (_outcome.HasEnded)
            return false;
        _outcome.Add(read);
        var reader = new BinlogReader(read.Body.Span);
        return read.Type == EventType.TableMap && isRead(TableMap.ReadName(ref reader).Name);
    }

    // The last event is not copied, because the dump is not read again until it has been returned.
    private async ValueTask HoldAsync(BinlogEvent read, CancellationToken cancellationToken)
    {
        Memory<byte> free = _firstBlock;
        for (long bytes = 0; !_outcome.HasEnded && (bytes += read.Body.Length + EventOverheadBytes) <= MaxHeldBytes; _outcome.Add(read))
        {
            if (free.Length < read.Body.Length)
                free = GC.AllocateUninitializedArray<byte>(Math.Max(BlockBytes, read.Body.Length));
            read.Body.CopyTo(free);
            _held.Enqueue(read with { Body = free[..read.Body.Length] });
            free = free[read.Body.Length..];
            read = await dump.ReadAsync(cancellationToken) ?? throw new IOException("The server ended the binlog dump");
        }
        _held.Enqueue(read);
        if (_outcome.HasEnded)
            return;
        _outcome.Reset();
        (_lookahead, _isLookaheadInside) = (await startLookahead(_lookaheadStart, cancellationToken), false);
    }

    /// <summary>Reads a part of the transaction from the second dump. Returns whether it has ended.</summary>
    private async Task<bool> ReadAheadAsync(CancellationToken cancellationToken)
    {
        for (long bytes = 0; !_outcome.HasEnded && bytes < MaxHeldBytes; )
        {
            var read = await _lookahead!.ReadAsync(cancellationToken) ?? throw new IOException($"Failed to read the transaction at {_first.Start} again");
            bytes += read.Body.Length + EventOverheadBytes;
            if (_isLookaheadInside)
                _outcome.Add(read);
            else
                _isLookaheadInside = (read.Type, read.Start, read.ServerId, read.Seconds) == (_first.Type, _first.Start, _first.ServerId, _first.Seconds);
        }
        if (!_outcome.HasEnded)
            return false;
        (var finished, _lookahead) = (_lookahead!, null);
        await finished.DisposeAsync();
        return true;
    }
}

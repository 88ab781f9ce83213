namespace Barnabas.Storage;

public sealed partial class UnifiedLog
{
    /// <summary>Reads at least one batch into memory, and waits for the disk as <see cref="ReadAsync"/> does.</summary>
    internal async ValueTask<FetchDataInfo> ReadCopyAsync(long offset, int maxBytes, FetchIsolation isolation, CancellationToken cancellationToken)
    {
        if (TryRead(offset, maxBytes, isolation, minOneMessage: true, mayBeInFile: false, mayBlock: false) is { } cached)
            return cached;
        using var permit = await _readGate.EnterAsync(cancellationToken);
        return Read(offset, maxBytes, isolation, minOneMessage: true);
    }
}
